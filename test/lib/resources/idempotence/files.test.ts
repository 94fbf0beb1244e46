import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { absent } from '../../../../lib/resources/files/absent.ts';
import { archiveIn } from '../../../../lib/resources/files/archive.ts';
import { block, blockAbsent } from '../../../../lib/resources/files/block.ts';
import { directory } from '../../../../lib/resources/files/directory.ts';
import { download } from '../../../../lib/resources/files/download.ts';
import { edit } from '../../../../lib/resources/files/edit.ts';
import { file } from '../../../../lib/resources/files/file.ts';
import { line } from '../../../../lib/resources/files/line.ts';
import { symlink } from '../../../../lib/resources/files/symlink.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { serve } from '../../../support/file-server.ts';
import { runOn, tempDir } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';
import { type Case, type Kind, outcomeOf } from './apply-twice.ts';
import { tenAtLeast } from './convergence.ts';
import { oddStates } from './path-states.ts';

const others = 'first\n\nsecond\n';
const body = Buffer.from('wished\n');
const sha256 = createHash('sha256').update(body).digest('hex');

/** A tarball with one member, `tool`. */
async function tarball(): Promise<Buffer> {
  const folder = await tempDir();
  writeFileSync(join(folder, 'tool'), body);
  execFileSync('tar', ['-czf', join(folder, 'a.tgz'), '-C', folder, 'tool']);
  return readFileSync(join(folder, 'a.tgz'));
}

/** Ours goes to the end, with the line ends that are there. */
const appended =
  (...ours: readonly string[]) =>
  (before: string): string => {
    const end = /^[^\n]*\r\n/.test(before) ? '\r\n' : '\n';
    return [before, before === '' || before.endsWith('\n') ? '' : end, ...ours.map((each) => each + end)].join('');
  };

async function kinds(): Promise<Readonly<Record<string, Kind>>> {
  const packed = await tarball();
  const { url } = await serve({ '/x': { body }, '/a.tgz': { body: packed } });
  const ofArchive = { urls: [`${url}/a.tgz`], sha256: createHash('sha256').update(packed).digest('hex') };
  return {
    file: { wish: (path) => file(path, { content: 'wished\n' }) },
    line: { wish: (path) => line(path, { line: 'wïshed' }), edited: appended('w\xc3\xafshed') },
    block: {
      wish: (path) => block(path, { name: '名', content: 'a\r\nb', create: true }),
      edited: appended('# BEGIN \xe5\x90\x8d (konverge)', 'a', 'b', '# END \xe5\x90\x8d (konverge)'),
    },
    blockAbsent: {
      wish: (path) => blockAbsent(path, '名'),
      text: 'first\n# BEGIN 名 (konverge)\na\n# END 名 (konverge)\nsecond\n',
      edited: (before) => before.replace(/# BEGIN [^]*# END .* \(konverge\)\r?\n/, ''),
    },
    edit: {
      wish: (path) => edit(path, { name: 'numbers', each: (text) => text.replace(/^second$/, '2ème') }),
      edited: (before) => before.replace('second', '2\xc3\xa8me'),
    },
    directory: { wish: (path) => directory(path) },
    symlink: { wish: (path) => symlink(path, '-to where') },
    absent: { wish: (path) => absent(path) },
    'absent, recursive': { wish: (path) => absent(path, { recursive: true }), whole: true },
    download: { wish: (path) => download(path, { urls: [`${url}/x`], sha256 }) },
    archive: {
      wish: (path, folder) =>
        archiveIn({ receipts: `${folder}.lib`, cache: `${folder}.cache` }, dirname(path), {
          ...ofArchive,
          name: 'kit',
          members: { tool: basename(path) },
        }),
    },
  };
}

test.each([
  'file',
  'line',
  'block',
  'blockAbsent',
  'edit',
  'directory',
  'symlink',
  'absent',
  'absent, recursive',
  'download',
  'archive',
])('%s: in every state it converges or says what to mend, and what is not its own stays', async (name) => {
  const kind = (await kinds())[name];
  if (kind === undefined) throw new Error(name);
  const { environment: surroundings } = await sandbox();
  const cases = tenAtLeast(Object.entries(oddStates)).map(([title, state], i): readonly [string, Case] => {
    const folder = `/mnt/${i}`;
    return [title, { folder, path: join(folder, state.leaf ?? 'x'), state }];
  });
  await runOn('dash', sh`mount -t tmpfs tmpfs /mnt && mkdir ${cases.map(([, { folder }]) => folder)}`, surroundings);
  const results = cases.map(async ([title, each]) => [
    title,
    await outcomeOf(kind, each, surroundings, kind.text ?? others),
  ]);
  expect(Object.fromEntries(await Promise.all(results))).toMatchSnapshot();
});
