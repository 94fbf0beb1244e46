import { execSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { type UnarchiveOptions, unarchive } from '../../../../lib/resources/files/unarchive.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { serve } from '../../../support/file-server.ts';
import { changeLines, type Layout, makeTree, modeAndOwner, readTree } from '../../../support/file-trees.ts';
import { converge, runOn, type Shell, tempDir } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';

const app: Layout = { 'bin/app': '#!/bin/sh', 'share/a b': 'text', 'bin/alias': '-> ../bin/app' };

/** Runs `pack` in a directory that holds `app-1/`, to write the archive `$A`. Receipts stay in a sandbox. */
async function setUp(pack: string, layout: Layout = app) {
  const dir = await tempDir();
  const [from, dest] = [`${dir}/archive`, `${dir}/opt/app`];
  makeTree(`${dir}/source/app-1`, layout);
  const repack = (command: string) =>
    execSync(command, { cwd: `${dir}/source`, env: { ...process.env, A: from }, stdio: 'pipe' });
  repack(pack);
  const { environment } = await sandbox();
  const run = async (options: UnarchiveOptions, shell: Shell = 'dash') =>
    changeLines(await converge(shell, unarchive(dest, options), environment));
  return { dir, from, dest, run, repack, environment };
}

const tar = 'tar -cf $A app-1';
const zip = (names = 'app-1') => `zip -qry - ${names} >$A`;

it.each<[string, Shell]>([
  [tar, 'dash'],
  ['tar -czf $A app-1', 'busybox sh'],
  ['tar -cjf $A app-1', 'dash'],
  ['tar -cJf $A app-1', 'bash --posix'],
  ['tar --zstd -cf $A app-1', 'dash'],
  [zip(), 'dash'],
])("unpacks `%s` under %s, without the archive's owners and special bits", async (pack, shell) => {
  const { from, dest, run } = await setUp(`chown -R 77:77 app-1 && chmod 4777 app-1/bin/app && ${pack}`);
  await run({ from, strip: 1 }, shell);
  expect([readTree(dest), modeAndOwner(dest, 'bin/app')]).toEqual([app, '755 0:0']);
});

it('unpacks again for a missing member, another archive or another owner, but not for an edit', async () => {
  const { from, dest, run, repack } = await setUp(tar);
  makeTree(dest, { 'bin/other': 'stays' });
  chmodSync(`${dest}/bin`, 0o700);
  await run({ from, strip: 1 });
  writeFileSync(`${dest}/bin/app`, 'edited');
  expect(await run({ from, strip: 1 })).toEqual([]);
  rmSync(`${dest}/share/a b`);
  expect(await run({ from, strip: 1, creates: 'bin/app' })).toEqual([]);
  expect(await run({ from, strip: 1 })).toEqual(['unpack again (share/a b is missing)']);
  expect([readTree(dest), modeAndOwner(dest, 'bin')]).toEqual([{ ...app, 'bin/other': 'stays' }, '700 0:0']);
  repack(`echo 2 >app-1/bin/app && ${tar}`);
  expect(await run({ from, strip: 1 })).toEqual([expect.stringMatching(/^archive \w+ → \w+$/)]);
  await run({ from, strip: 1, owner: '4242' });
  expect([readFileSync(`${dest}/bin/app`, 'utf8'), modeAndOwner(dest, 'bin/app')]).toEqual(['2\n', '755 4242:0']);
  makeTree(dest, { '.konverge.staging/x': '' });
  expect(await run({ from, strip: 1, owner: '4242' })).toHaveLength(1);
  expect(existsSync(`${dest}/.konverge.staging`)).toBe(false);
});

it.each<Shell>(['dash', 'bash --posix'])(
  'gives a new owner to the directories that it created, under %s',
  async (shell) => {
    const { from, dest, run } = await setUp(tar, { ...app, 'data/a b/x': '', 'own/x': '', 'var/moved/x': '' });
    const owners = (...paths: string[]) => paths.map((path) => modeAndOwner(dest, path).slice(4));
    await run({ from, strip: 1 }, shell);
    execSync('chown 7 own && mv var/moved elsewhere && ln -s ../elsewhere var/moved && mkdir mine', { cwd: dest });
    await run({ from, strip: 1, owner: '4242', group: '43' }, shell);
    expect(owners('.', 'bin', 'data', 'data/a b')).toEqual(Array(4).fill('4242:43'));
    expect(owners('own', 'var', 'elsewhere', 'mine')).toEqual(['7:0', '0:0', '0:0', '0:0']);

    await run({ from, strip: 1 }, shell);
    expect(owners('.', 'data/a b', 'own')).toEqual(['0:0', '0:0', '7:0']);
  },
);

it('leaves the owner of a directory that it found, and names those of an earlier release', async () => {
  const { from, dest, run, environment } = await setUp(tar);
  const notesOf = async (owner: string) => {
    const notes: string[] = [];
    await converge('dash', unarchive(dest, { from, strip: 1, owner }), {
      ...environment,
      note: (text) => notes.push(text),
    });
    return notes;
  };
  makeTree(dest, { 'bin/other': '' });
  await run({ from, strip: 1 });
  expect(await notesOf('1')).toEqual([]);
  expect(['.', 'bin', 'share'].map((path) => modeAndOwner(dest, path))).toEqual(['755 0:0', '755 0:0', '755 1:0']);

  // Earlier releases wrote the same receipt, and nothing beside it.
  expect((await runOn('dash', sh`rm /var/lib/konverge/unarchive/*.dirs`, environment)).code).toBe(0);
  expect(await run({ from, strip: 1, owner: '1' })).toEqual([]);
  expect(await notesOf('2')).toEqual([
    expect.stringContaining(`: ${dest}, ${dest}/bin, ${dest}/share; use directory()`),
  ]);
  expect(modeAndOwner(dest, 'share')).toBe('755 1:0');
});

it('downloads an archive once, and checks its sum', async () => {
  const { from, dest, run } = await setUp(tar);
  const body = readFileSync(from);
  const server = await serve({ '/a': { body } });
  const source = { urls: [`${server.url}/a`], sha256: createHash('sha256').update(body).digest('hex') };
  await expect(run({ ...source, sha256: 'a'.repeat(64) })).rejects.toThrow('no source provided');
  expect(existsSync(dest)).toBe(false);
  await run({ ...source, name: 'app', group: '4242' });
  expect(await run({ ...source, name: 'app', group: '4242' })).toEqual([]);
  expect([readTree(`${dest}/app-1`), modeAndOwner(dest), server.requests.length]).toEqual([app, '755 0:4242', 2]);
  expect(unarchive(dest, source).needs).toEqual({ files: [source] });
});

it('unpacks an archive on the host, which may then be deleted', async () => {
  const { from, dest, run } = await setUp(zip());
  await expect(run({ onHost: `${from}.missing` })).rejects.toThrow('not a readable file');
  await run({ onHost: from, strip: 1 });
  rmSync(from);
  expect([await run({ onHost: from, strip: 1 }), readTree(dest)]).toEqual([[], app]);
});

it.each<[string, string, Partial<Pick<UnarchiveOptions, 'strip' | 'creates' | 'owner'>>?]>([
  ['absolute path', 'tar -cPf $A app-1 $PWD/app-1/bin/app'],
  ['..', 'tar -cPf $A app-1 ../source/app-1/bin/app'],
  ['..', zip('app-1 ../source/app-1/bin/app')],
  ['outside', `ln -s /etc app-1/etc && ${tar}`],
  ['outside', `ln -s ../.. app-1/up && ${zip()}`],
  ['outside', `ln -s .. app-1/up && ${tar}`, { strip: 1 }],
  ['cannot unpack', 'ln -s $PWD/../victim l && tar -cf $A l && tar -rf $A --transform s,app-1/bin,l, app-1/bin/app'],
  ['device or pipe', `mkfifo app-1/p && ${tar}`],
  ['cannot unpack', 'echo "<html>" >$A'],
  ['cannot unpack', 'tar -czf - app-1 | head -c 120 >$A'],
  ['no usable members', tar, { strip: 5 }],
  ['one top-level directory', zip(), { strip: 2 }],
  ['creates', tar, { creates: 'nothing' }],
  ['owner', tar, { owner: 'no-such-user' }],
])('changes nothing and says "%s" for `%s`', async (reason, pack, options = {}) => {
  const { dir, from, run } = await setUp(pack);
  const victim = makeTree(`${dir}/victim`, {});
  await expect(run({ from, ...options })).rejects.toThrow(reason);
  expect([existsSync(`${dir}/opt`), readTree(victim)]).toEqual([false, {}]);
});

it('accepts a link that leads outside on request', async () => {
  const { from, dest, run } = await setUp(tar, { python: '-> /usr/bin/python3' });
  await run({ from, strip: 1, externalLinks: true });
  expect(readTree(dest)).toEqual({ python: '-> /usr/bin/python3' });
});

it.each<Layout>([{ 'share/a b/in': '' }, { share: 'file' }])(
  'moves nothing if a type conflicts with %j',
  async (onHost) => {
    const { from, dest, run } = await setUp(tar);
    makeTree(dest, onHost);
    await expect(run({ from, strip: 1 })).rejects.toThrow('where a directory belongs');
    expect(readTree(dest)).toEqual(onHost);
  },
);

it.each<[string, UnarchiveOptions]>([
  ['/usr/local', { onHost: '/a' }],
  ['/opt/a', { onHost: 'a' }],
  ['/opt/a', { onHost: '/a', from: '/etc/passwd' }],
  ['/opt/a', { onHost: '/a', strip: -1 }],
  ['/opt/a', { onHost: '/a', creates: '/opt/a/x' }],
  ['/opt/a', { urls: [], sha256: '' }],
])('rejects %s with %j', (dir, options) => {
  expect(() => unarchive(dir, options)).toThrow(expect.objectContaining({ code: 'BadInput' }));
});
