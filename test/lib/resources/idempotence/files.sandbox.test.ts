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
import { type Case, checkIdempotence, type Subject } from './apply-twice.ts';
import { tenAtLeast } from './convergence.ts';
import { initialStates } from './path-states.ts';

const unrelatedLines = 'first\n\nsecond\n';
const body = Buffer.from('desired\n');
const sha256 = createHash('sha256').update(body).digest('hex');

/** Builds a tarball with the single member `tool`. */
async function tarball(): Promise<Buffer> {
  const dir = await tempDir();
  writeFileSync(join(dir, 'tool'), body);
  execFileSync('tar', ['-czf', join(dir, 'a.tgz'), '-C', dir, 'tool']);
  return readFileSync(join(dir, 'a.tgz'));
}

/** Models appending lines with the file's own line ending. */
const appended =
  (...lines: readonly string[]) =>
  (before: string): string => {
    const end = /^[^\n]*\r\n/.test(before) ? '\r\n' : '\n';
    return [before, before === '' || before.endsWith('\n') ? '' : end, ...lines.map((text) => text + end)].join('');
  };

async function createSubjects(): Promise<Readonly<Record<string, Subject>>> {
  const packed = await tarball();
  const { url } = await serve({ '/x': { body }, '/a.tgz': { body: packed } });
  const archiveSource = { urls: [`${url}/a.tgz`], sha256: createHash('sha256').update(packed).digest('hex') };
  return {
    file: { create: (path) => file(path, { content: 'desired\n' }) },
    line: { create: (path) => line(path, { line: 'lïne' }), expectedContent: appended('l\xc3\xafne') },
    block: {
      create: (path) => block(path, { name: '名', content: 'a\r\nb', create: true }),
      expectedContent: appended('# BEGIN \xe5\x90\x8d (konverge)', 'a', 'b', '# END \xe5\x90\x8d (konverge)'),
    },
    blockAbsent: {
      create: (path) => blockAbsent(path, '名'),
      text: 'first\n# BEGIN 名 (konverge)\na\n# END 名 (konverge)\nsecond\n',
      expectedContent: (before) => before.replace(/# BEGIN [^]*# END .* \(konverge\)\r?\n/, ''),
    },
    edit: {
      create: (path) => edit(path, { name: 'numbers', each: (text) => text.replace(/^second$/, '2ème') }),
      expectedContent: (before) => before.replace('second', '2\xc3\xa8me'),
    },
    directory: { create: (path) => directory(path) },
    symlink: { create: (path) => symlink(path, '-to where') },
    absent: { create: (path) => absent(path) },
    'absent, recursive': { create: (path) => absent(path, { recursive: true }), ownsTree: true },
    download: { create: (path) => download(path, { urls: [`${url}/x`], sha256 }) },
    archive: {
      create: (path, dir) =>
        archiveIn({ receipts: `${dir}.lib`, cache: `${dir}.cache` }, dirname(path), {
          ...archiveSource,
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
])('%s converges or fails with a fix in every state, and changes nothing else', async (name) => {
  const subject = (await createSubjects())[name];
  if (subject === undefined) throw new Error(name);
  const { environment } = await sandbox();
  const cases = tenAtLeast(Object.entries(initialStates)).map(([title, state], i): readonly [string, Case] => {
    const dir = `/mnt/${i}`;
    return [title, { dir, path: join(dir, state.leaf ?? 'x'), state }];
  });
  await runOn('dash', sh`mount -t tmpfs tmpfs /mnt && mkdir ${cases.map(([, { dir }]) => dir)}`, environment);
  const results = cases.map(async ([title, testCase]) => [
    title,
    await checkIdempotence(subject, testCase, environment, subject.text ?? unrelatedLines),
  ]);
  expect(Object.fromEntries(await Promise.all(results))).toMatchSnapshot();
});
