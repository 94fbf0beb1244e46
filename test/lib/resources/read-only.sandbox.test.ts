import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { secret } from '../../../lib/core/secret.ts';
import { command, output } from '../../../lib/resources/command.ts';
import type { AnyResource } from '../../../lib/resources/contract.ts';
import { absent } from '../../../lib/resources/files/absent.ts';
import { archive } from '../../../lib/resources/files/archive.ts';
import { block } from '../../../lib/resources/files/block.ts';
import { directory } from '../../../lib/resources/files/directory.ts';
import { download } from '../../../lib/resources/files/download.ts';
import { file } from '../../../lib/resources/files/file.ts';
import { line } from '../../../lib/resources/files/line.ts';
import { symlink } from '../../../lib/resources/files/symlink.ts';
import { waitFor } from '../../../lib/resources/wait-for.ts';
import { sh } from '../../../lib/script/sh.ts';
import { noPriorChanges, probeOn, runOn, shells, tempDir } from '../../support/resource-harness.ts';

const source = { urls: ['https://x/y'], sha256: 'a'.repeat(64) };

/** Every resource whose probe inspects a path. */
const kinds: readonly (readonly [string, (path: string) => AnyResource])[] = [
  ['file', (path) => file(path, { content: 'desired\n' })],
  ['secret file', (path) => file(path, { content: secret('desired\n') })],
  ['directory', (path) => directory(path)],
  ['absent', (path) => absent(path)],
  ['symlink', (path) => symlink(path, '/somewhere')],
  ['line', (path) => line(path, { line: 'desired' })],
  ['block', (path) => block(path, { name: 'n', content: 'desired' })],
  ['download', (path) => download(path, source)],
  ['archive', (path) => archive(path, { ...source, name: 'kit', members: { a: 'a', b: 'b' } })],
  ['command', (path) => command('c', { run: sh`touch ${path}`, unless: sh`test -s ${path}` })],
  ['output', (path) => output('o', { run: sh`touch ${path}`, unless: sh`test -s ${path}`, parse: String })],
  ['waitFor', (path) => waitFor('g', { until: sh`test -s ${path}`, seconds: 100, fix: 'm' })],
];

const names = ['none', 'no/folder', 'empty', 'text', 'text/below', "it's a $dir", 'dir', 'link', 'dangling', 'pipe'];

// Makes the whole machine read-only, except for /dev and the location of the shell's own script.
const readOnly = [
  'unshare',
  '-m',
  'sh',
  '-c',
  `mount --make-rprivate / && mount --rbind / /mnt && mount -o remount,ro,bind /mnt &&
{ ! mountpoint -q /mnt/tmp || mount -o remount,ro,bind /mnt/tmp; } && exec chroot /mnt "$@"`,
  'sh',
];

describe.each(shells)('on a read-only machine, under %s', (shell) => {
  it('the test environment rejects writes', async () => {
    const path = join(await tempDir(), 'x');
    expect((await runOn(shell, sh`echo x >${path}`, { wrap: readOnly })).code).not.toBe(0);
  });

  it.each(kinds)('the probe of %s returns the same state as on a writable machine', async (_, make) => {
    const dir = await tempDir();
    writeFileSync(join(dir, 'empty'), '');
    writeFileSync(join(dir, 'text'), 'one\ntwo');
    mkdirSync(join(dir, 'dir'));
    mkdirSync(join(dir, "it's a $dir"));
    symlinkSync('text', join(dir, 'link'));
    symlinkSync('nowhere', join(dir, 'dangling'));
    await runOn('dash', sh`mkfifo ${join(dir, 'pipe')}`);
    const resources = names.map((name) => make(join(dir, name)));
    const read = await Promise.all(resources.map((resource) => probeOn(shell, resource, { wrap: readOnly })));
    const written = await Promise.all(resources.map((resource) => probeOn(shell, resource)));
    expect(read).toEqual(written);
    for (const [i, resource] of resources.entries())
      expect(Array.isArray(resource.diff(read[i], noPriorChanges))).toBe(true);
  });
});
