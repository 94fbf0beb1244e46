import { execSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import * as k from '../../../lib/index.ts';
import { serve } from '../../support/file-server.ts';
import { makeTree } from '../../support/file-trees.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';

const [dir, path] = ['/etc/demo', '/etc/demo/a'];

/** Runs two resources with `--check` and then for real, each in its own `ensure` call, and counts the notes and faults of both. */
async function countNotes(make: (from: string, source: { urls: string[]; sha256: string }) => k.AnyResource[]) {
  const web = await sandboxHost();
  const local = makeTree(await tempDir(), { 'files/a': 'x=1\n' });
  execSync('tar -cf files.tar -C files a', { cwd: local });
  const { url } = await serve({ '/a': { body: Buffer.from('x=1\n') } });
  const resources = make(`${local}/files`, { urls: [`${url}/a`], sha256: hash('sha256', 'x=1\n') });
  const role = k.tasks('test', async ({ ensure }) => {
    for (const resource of resources) await ensure(resource);
  });
  const count = async (check: boolean) =>
    web.hosts.run(role, 'web1', { check }).then(
      ({ notes }) => notes.filter((text) => text.includes(' undoes ')).length,
      (error) => error.details.id,
    );
  return [await count(true), await count(false)];
}

const conf = (options = {}) => k.file(path, { content: 'x=1\n', ...options });
const setX = (value: number) => k.ini(path, { values: { x: value }, create: true });

test.each<[string, Parameters<typeof countNotes>[0]]>([
  ['file and attributes', () => [conf({ mode: 0o644 }), k.attributes(path, { mode: 0o600 })]],
  [
    'download and attributes',
    (_, source) => [k.download(path, { ...source, owner: 'root' }), k.attributes(path, { owner: 'daemon' })],
  ],
  ['directory and attributes', () => [k.directory(dir, { mode: 0o755 }), k.attributes(dir, { clearMode: 0o005 })]],
  [
    'tree and recursive attributes',
    (from) => [k.tree(dir, { from, group: 'root' }), k.attributes(dir, { group: '5', recursive: true })],
  ],
  ['tree and an edit', (from) => [k.tree(dir, { from }), setX(2)]],
  ['download and an edit', (_, source) => [k.download(path, source), setX(2)]],
  ['two edits', () => [setX(2), k.line(path, { line: 'x=3', match: /^x/ })]],
  [
    'a file and a tree that prunes it',
    (from) => [k.file(`${dir}/b/c`, { content: '' }), k.tree(dir, { from, prune: true })],
  ],
  [
    'file and attributes through a symlink',
    () => [conf({ mode: 0o644 }), k.symlink(`${dir}/b`, 'a'), k.attributes(`${dir}/b`, { mode: 0o600 })],
  ],
])('%s are refused, also with --check', async (_, make) => {
  expect(await countNotes(make)).toEqual(['conflict', 'conflict']);
});

test.each<[string, Parameters<typeof countNotes>[0]]>([
  ['directory and absent', () => [k.directory(dir), k.absent(dir)]],
  ['unarchive and absent', (from) => [k.unarchive(dir, { from: `${from}.tar`, creates: 'a' }), k.absent(path)]],
  ['a masked and a running service', () => [k.service('web', { running: true }), k.service('web', { masked: true })]],
  ['two states of a service', () => [k.service('web', { running: false }), k.service('web', { running: true })]],
])('%s get a note, also with --check', async (_, make) => {
  expect(await countNotes(make)).toEqual([1, 1]);
});

test('a conflict that only the host can show gets a note in the run', async () => {
  const make = (from: string) => [k.unarchive(dir, { from: `${from}.tar` }), k.absent(path)];
  expect((await countNotes(make))[1]).toBe(1);
});

test.each<[string, Parameters<typeof countNotes>[0]]>([
  [
    'a file, and attributes that it does not name',
    () => [conf(), k.attributes(path, { owner: 'daemon', mode: 0o600 })],
  ],
  ['a name and its id', () => [conf({ owner: 'daemon' }), k.attributes(path, { owner: '1', clearMode: 0o022 })]],
  ['a file and an edit that it satisfies', () => [conf(), setX(1), k.blockAbsent(path, 'old')]],
  ['a file that is only created, and an edit', () => [conf({ replace: false }), setX(2)]],
  ['a tree and the mode of its directory', (from) => [k.tree(dir, { from }), k.directory(dir, { mode: 0o700 })]],
  [
    'a file that a tree excludes',
    (from) => [k.file(`${dir}/b/c`, { content: '' }), k.tree(dir, { from, prune: true, exclude: ['b'] })],
  ],
  [
    'unarchive and an owner',
    (from) => [k.unarchive(dir, { from: `${from}.tar` }), k.attributes(dir, { owner: 'daemon', recursive: true })],
  ],
  ['recursive modes', () => [k.directory(dir), conf(), k.attributes(dir, { mode: 0o644, recursive: true })]],
])('no note for %s', async (_, make) => {
  expect(await countNotes(make)).toEqual([0, 0]);
});

test('a file that its reader ignores is refused before it is written', async () => {
  const web = await sandboxHost();
  const role = k.tasks('test', ({ ensure }) => ensure(k.file('/etc/sudoers.d/ada.lovelace', { content: '' })));
  for (const check of [true, false])
    await expect(web.run(role, check)).rejects.toMatchObject({ details: { id: 'ignored-file' } });
  expect(await web.box.get('/etc/sudoers.d/ada.lovelace')).toBeUndefined();
});
