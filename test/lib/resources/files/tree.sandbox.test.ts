import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, lchownSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { describe, expect, it } from 'vitest';
import { withRoleFiles } from '../../../../lib/local/role-files.ts';
import { sourceDigests } from '../../../../lib/local/sources.ts';
import { file } from '../../../../lib/resources/files/file.ts';
import { tarStream } from '../../../../lib/resources/files/tar-stream.ts';
import { type TreeOptions, tree } from '../../../../lib/resources/files/tree.ts';
import { changeLines, type Layout, makeTree, modeAndOwner, readTree } from '../../../support/file-trees.ts';
import { converge, noPriorChanges, probeOn, type Shell, shells, tempDir } from '../../../support/resource-harness.ts';

async function setUp(source: Layout, onHost?: Layout, shell: Shell = 'dash') {
  const dir = await tempDir();
  const [from, dest] = [makeTree(`${dir}/source`, source), `${dir}/a/dest`];
  if (onHost !== undefined) makeTree(dest, onHost);
  const run = async (options: Partial<TreeOptions> = {}) =>
    changeLines(await converge(shell, tree(dest, { from, ...options })));
  return { dir, from, dest, run };
}

const site: Layout = {
  'index.html': 'hello',
  '.hidden/..dots': '',
  "-it's $a *b\\c é": 'odd',
  [`${'long/'.repeat(30)}name`]: 'x'.repeat(300_000),
  'bin/run': '#!/bin/sh',
  empty: '/',
  latest: '-> index.html',
  dangling: `-> /${'far/'.repeat(30)}away`,
};

it.each(shells)('copies a directory, and then only what differs, under %s', async (shell) => {
  const { from, dest, run } = await setUp(site, undefined, shell);
  expect(await run({ owner: '4242', mode: 0o640 })).toContain('create bin/run');
  expect(readTree(dest)).toEqual(site);
  expect(['.', 'bin', 'bin/run', 'index.html'].map((path) => modeAndOwner(dest, path))).toEqual([
    '750 4242:0',
    '750 4242:0',
    '750 4242:0',
    '640 4242:0',
  ]);
  const { ino } = statSync(`${dest}/.hidden/..dots`);
  writeFileSync(`${from}/index.html`, 'hellO');
  chmodSync(`${from}/bin/run`, 0o644);
  rmSync(`${dest}/latest`);
  makeTree(dest, { latest: '-> bin', 'extra/file': 'x' });
  expect(await run({ owner: '4242', mode: 0o640, prune: true })).toEqual([
    'remove extra',
    'bin/run mode 0750 → 0640',
    'update index.html',
    'latest target bin → index.html',
  ]);
  expect([readTree(dest), statSync(`${dest}/.hidden/..dots`).ino]).toEqual([readTree(from), ino]);
});

it.each<{ title: string; source: Layout; onHost: Layout; options: Partial<TreeOptions>; result: Layout }>([
  {
    title: 'removes nothing by default',
    source: { a: '1' },
    onHost: { b: '2' },
    options: {},
    result: { a: '1', b: '2' },
  },
  {
    title: 'neither copies nor prunes excluded paths',
    source: { a: '1', 'x.log': '', 'cache/new': '', 'd/cache/c': '3' },
    onHost: { 'cache/old': '2', 'gone/deep/y.log': '4', 'gone/deep/z': '', 'gone/other/z': '', 'd/cache/old': '' },
    options: { prune: true, exclude: ['*.log', '/cache/'] },
    result: { a: '1', 'cache/old': '2', 'd/cache/c': '3', 'gone/deep/y.log': '4' },
  },
  {
    title: 'replaces other types with prune',
    source: { 'd/f': '1', f: '2', l: '-> f', 'ld/f': '3', lf: '4' },
    onHost: { d: 'file', 'f/in': '', 'l/in': '', ld: '-> f', lf: '-> f' },
    options: { prune: true },
    result: { 'd/f': '1', f: '2', l: '-> f', 'ld/f': '3', lf: '4' },
  },
  {
    title: 'prunes names with line breaks',
    source: {},
    onHost: { 'a\nfound\n': '' },
    options: { prune: true },
    result: {},
  },
  {
    title: "writes through root's link to a directory",
    source: { 'lib/f': '1' },
    onHost: { lib: '-> usr', usr: '/' },
    options: {},
    result: { lib: '-> usr', 'usr/f': '1' },
  },
  {
    title: 'copies the targets of links on request',
    source: { 'd/f': '1', ld: '-> d', lf: '-> d/f' },
    onHost: {},
    options: { links: 'follow' },
    result: { 'd/f': '1', 'ld/f': '1', lf: '1' },
  },
  {
    title: 'removes the files of an interrupted run',
    source: { a: '1' },
    onHost: { a: '1', '.konverge.staging/x/a': '' },
    options: {},
    result: { a: '1' },
  },
])('$title', async ({ source, onHost, options, result }) => {
  const { dest, run } = await setUp(source, onHost);
  await run(options);
  expect(readTree(dest)).toEqual(result);
});

it('uses Python on a host without tar', async () => {
  const { dir, from, dest } = await setUp(site);
  execFileSync('sh', ['-c', `mkdir ${dir}/bin && ln -s /usr/bin/* ${dir}/bin && rm ${dir}/bin/tar`]);
  await converge('dash', tree(dest, { from }), { env: { PATH: `${dir}/bin` } });
  expect(readTree(dest)).toEqual(site);
  expect(statSync(`${dest}/index.html`).mtimeMs).toBeGreaterThanOrEqual(statSync(`${from}/index.html`).mtimeMs);
});

it('restores the SELinux labels of what it has moved', async () => {
  const { dir, from, dest } = await setUp({ 'old/f': '', 'new/f': '' }, { old: '/' });
  const stubs = { selinuxenabled: '#!/bin/sh', restorecon: `#!/bin/sh\necho "$PWD" "$@" >>${dir}/log/calls` };
  makeTree(dir, { log: '/' });
  await converge('dash', tree(dest, { from }), { path: [makeTree(`${dir}/bin`, stubs)] });
  expect(readTree(`${dir}/log`)).toEqual({ calls: `${dest}/old -R ./f\n${dest} -R ./new\n` });
});

it('prunes a name that is not UTF-8', async () => {
  const { dest, run } = await setUp({}, {});
  writeFileSync(Buffer.from(`${dest}/caf\xE9`, 'latin1'), '');
  await run({ prune: true });
  expect(readdirSync(dest)).toEqual([]);
});

it('changes an existing directory only as far as asked', async () => {
  const { dest, run } = await setUp({ 'private/key': '1' }, { private: '/' });
  chmodSync(`${dest}/private`, 0o700);
  await run();
  expect(modeAndOwner(dest, 'private')).toBe('700 0:0');
  await run({ directoryMode: 0o2775, group: '4242' });
  expect([modeAndOwner(dest), modeAndOwner(dest, 'private')]).toEqual(['2775 0:4242', '2775 0:4242']);
});

it.each<{ title: string; onHost: Layout; options: Partial<TreeOptions>; code: string }>([
  { title: 'a directory in the place of a file', onHost: { 'a/in': '' }, options: {}, code: 'Refused' },
  { title: 'a file in the place of a directory', onHost: { d: '' }, options: {}, code: 'Refused' },
  {
    title: 'to replace a directory with excluded files',
    onHost: { 'a/x.log': '' },
    options: { prune: true, exclude: ['*.log'] },
    code: 'Refused',
  },
  {
    title: 'an unknown owner',
    onHost: { old: '' },
    options: { prune: true, owner: 'no-such-user' },
    code: 'CommandFailed',
  },
])('refuses $title without a change', async ({ onHost, options, code }) => {
  const { dest, run } = await setUp({ a: '1', 'd/f': '2', z: '3' }, onHost);
  await expect(run(options)).rejects.toMatchObject({ code });
  expect(readTree(dest)).toEqual(onHost);
});

it.each(shells)('removes the directories that it created if it fails, under %s', async (shell) => {
  const { dir, run } = await setUp({ a: '1' }, undefined, shell);
  await expect(run({ owner: 'no-such-user' })).rejects.toMatchObject({ code: 'CommandFailed' });
  expect(existsSync(`${dir}/a`)).toBe(false);
});

it('refuses a file as the destination', async () => {
  const { dir, from } = await setUp({ a: '1' });
  await expect(converge('dash', tree(`${makeTree(dir, { f: '' })}/f`, { from, prune: true }))).rejects.toMatchObject({
    code: 'Refused',
  });
});

it("refuses a user's link inside the destination, and prunes it without its target", async () => {
  const { dir, dest, run } = await setUp({ 'd/f': 'new' }, { d: '-> ../../vault' });
  const vault = makeTree(`${dir}/vault`, { f: 'secret', g: '' });
  lchownSync(`${dest}/d`, 4242, 4242);
  await expect(run()).rejects.toMatchObject({ code: 'Refused' });
  await run({ prune: true });
  expect([readTree(dest), readTree(vault)]).toEqual([{ 'd/f': 'new' }, { f: 'secret', g: '' }]);
});

it('does not send a file that was modified after it was listed', async () => {
  const { from, dest } = await setUp({ a: '1' });
  const resource = tree(dest, { from });
  writeFileSync(`${from}/a`, '2');
  await expect(converge('dash', resource)).rejects.toThrow('modified during the run');
});

it('has evidence that follows the source and names every path', async () => {
  const { from, dest } = await setUp({ 'd/f': '1' });
  const { evidence } = tree(dest, { from });
  expect(evidence?.paths).toEqual([`${dest}/d/f`]);
  expect(tree(dest, { from, prune: true }).evidence?.paths).toEqual([dest, `${dest}/d`, `${dest}/d/f`]);
  chmodSync(`${from}/d/f`, 0o755);
  expect(tree(dest, { from }).evidence?.digest).not.toBe(evidence?.digest);
});

it.each<[string, (from: string) => unknown]>([
  ['system directory', (from) => tree('/etc', { from, prune: true })],
  ['setuid', (from) => tree('/srv/x', { from, mode: 0o4755 })],
  ['user or group', (from) => tree('/srv/x', { from, owner: 'a:b' })],
  ['ENOENT', (from) => tree('/srv/x', { from: `${from}/missing` })],
  ['not a directory', (from) => tree('/srv/x', { from: `${from}/a` })],
  ['line break in its name', (from) => tree('/srv/x', { from: makeTree(from, { 'a\nb': '' }) })],
  ['line break in its target', (from) => tree('/srv/x', { from: makeTree(from, { l: '-> a\nb' }) })],
  ['loop', (from) => tree('/srv/x', { from: makeTree(from, { l: '-> .' }), links: 'follow' })],
  ['pipe', (from) => [execFileSync('mkfifo', [`${from}/p`]), tree('/srv/x', { from })]],
  ['not a regular file', (from) => file('/srv/x', { from })],
  ['files/ directory', () => file('/srv/x', { from: 'a' })],
  ['not a path', () => file('/srv/x', { from: new URL('https://example.test/a') })],
  ['both', (from) => file('/srv/x', Object.assign({ content: '' }, { from }))],
])('rejects bad input: %s', async (reason, make) => {
  const { from } = await setUp({ a: '' });
  expect(() => make(from)).toThrow(
    expect.objectContaining({ code: 'BadInput', message: expect.stringContaining(reason) }),
  );
});

it('writes the size of a file of 8 GiB in binary', async () => {
  const huge = {
    size: 2 ** 33,
    async *chunks() {
      yield Buffer.alloc(200_000);
    },
  };
  const chunks = tarStream([{ type: 'file', path: 'f', mode: 0o644, file: huge }]).chunks();
  const { value } = await chunks[Symbol.asyncIterator]().next();
  expect(() => execFileSync('tar', ['-tvf', '-'], { input: value, stdio: 'pipe' })).toThrow(
    expect.objectContaining({ stdout: expect.toSatisfy((out: Buffer) => out.includes(String(2 ** 33))) }),
  );
});

describe('file with `from`', () => {
  it("resolves a relative path in the role's files directory, also after an await and in a nested role", async () => {
    const dir = makeTree(await tempDir(), { 'role/files/motd': 'hello\n', bare: '/' });
    const resource = await withRoleFiles(`${dir}/role`, async () => {
      await Promise.resolve();
      expect(() => withRoleFiles(`${dir}/bare`, () => file('/x', { from: 'motd' }))).toThrow('files/');
      return file(`${dir}/motd`, { from: 'motd' });
    });
    expect(await converge('dash', resource)).toMatchObject([{ text: { after: 'hello\n' } }]);
    expect(resource.evidence).toEqual(file(`${dir}/motd`, { content: 'hello\n' }).evidence);
    expect(sourceDigests().get(`${dir}/role/files/motd`)).toBe(resource.evidence?.digest);
  });

  it('streams a large file, through a symlink on the controller', async () => {
    const dir = makeTree(await tempDir(), { big: 'x'.repeat(700_000), out: '/' });
    symlinkSync('big', `${dir}/link`);
    await converge('dash', file(`${dir}/out/big`, { from: pathToFileURL(`${dir}/link`) }));
    expect(statSync(`${dir}/out/big`).size).toBe(700_000);
  });

  it('shows no content of a private source, nor of a private file that becomes public', async () => {
    const dir = makeTree(await tempDir(), { key: 'new', old: 'password' });
    chmodSync(`${dir}/old`, 0o600);
    for (const resource of [
      file(`${dir}/old`, { from: `${dir}/key`, mode: 0o600 }),
      file(`${dir}/old`, { content: 'new', mode: 0o644 }),
    ]) {
      const changes = resource.diff(await probeOn('dash', resource), noPriorChanges);
      expect(changes[0]?.path).toContain('content');
      expect(changes[0]?.text).toBeUndefined();
    }
  });
});
