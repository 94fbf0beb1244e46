import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  chmodSync,
  chownSync,
  existsSync,
  lchownSync,
  linkSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { runBatched } from '../../../../lib/connection/host-session.ts';
import type { AnyResource } from '../../../../lib/resources/contract.ts';
import * as resources from '../../../../lib/resources/files/index.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { serve } from '../../../support/file-server.ts';
import { makeTree, modeAndOwner, readTree } from '../../../support/file-trees.ts';
import {
  converge,
  localWriter,
  noPriorChanges,
  probeOn,
  runOn,
  sessionOn,
  shells,
  tempDir,
} from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';

const {
  absent,
  archive,
  attributes,
  block,
  directory,
  download,
  edit,
  fetch,
  file,
  ini,
  line,
  symlink,
  tree,
  unarchive,
} = resources;
const user = 4242;
const mine = { owner: String(user), group: String(user) };

/** A user's home with a directory `sub`, and a directory of root with the same file name in it. */
async function setUp(): Promise<{ readonly dir: string; readonly sub: string; readonly vault: string }> {
  const dir = makeTree(await tempDir(), { 'home/sub/f': 'own\n', 'vault/f': 'secret\n', 'source/f': 'new\n' });
  for (const path of ['home', 'home/sub', 'home/sub/f']) chownSync(join(dir, path), user, user);
  return { dir, sub: join(dir, 'home/sub'), vault: join(dir, 'vault') };
}

function replaceWithLink(path: string, target: string, owner = user): void {
  rmSync(path, { recursive: true });
  symlinkSync(target, path);
  lchownSync(path, owner, owner);
}

const snapshot = (vault: string): unknown => [readTree(vault), modeAndOwner(vault), modeAndOwner(vault, 'f')];
const source = { urls: ['http://127.0.0.1:9/x'], sha256: 'a'.repeat(64) };

type Make = (sub: string, dir: string) => AnyResource;

const readers: readonly (readonly [string, Make])[] = [
  ['line', (sub) => line(`${sub}/f`, { line: 'x' })],
  ['block', (sub) => block(`${sub}/f`, { name: 'n', content: 'x' })],
  ['edit', (sub) => edit(`${sub}/f`, { name: 'n', each: () => 'x' })],
  ['ini', (sub) => ini(`${sub}/f`, { values: { a: 1 } })],
  ['the owner of a file', (sub) => file(`${sub}/f`, { content: 'own\n', mode: 0o666, ...mine })],
  ['attributes', (sub) => attributes(`${sub}/f`, { mode: 0o666, ...mine })],
  ['fetch', (sub, dir) => fetch(`${sub}/f`, { to: `${dir}/copy` })],
  ['unarchive on the host', (sub, dir) => unarchive(`${dir}/out`, { onHost: `${sub}/f` })],
];

const kinds: readonly (readonly [string, Make])[] = [
  ...readers,
  ['file', (sub) => file(`${sub}/f`, { content: 'new\n', ...mine })],
  ['directory', (sub) => directory(sub, { mode: 0o700, ...mine })],
  ['a new directory', (sub) => directory(`${sub}/a/b`, mine)],
  ['symlink', (sub) => symlink(`${sub}/f`, 'x')],
  ['absent', (sub) => absent(`${sub}/f`)],
  ['download', (sub) => download(`${sub}/f`, source)],
  ['archive', (sub) => archive(sub, { ...source, name: 'konverge-test', members: { f: 'f' } })],
  ['recursive attributes', (sub) => attributes(sub, { mode: 0o666, recursive: true })],
  ['tree', (sub, dir) => tree(sub, { from: `${dir}/source`, prune: true })],
  ['unarchive', (sub, dir) => unarchive(sub, { from: `${dir}/source/f` })],
];

/** Archives keep receipts and downloads below /var, which other tests expect to be untouched. */
const sandboxedWriter = async () => localWriter('dash', (await sandbox({ layers: ['/var/cache'] })).environment);

const linkError = { message: expect.stringContaining('link that another user controls') };

it.each(kinds)(
  "%s does not follow a user's link to a directory, even if it appears after the probe",
  async (_, make) => {
    const { dir, sub, vault } = await setUp();
    const resource = make(sub, dir);
    const state = await probeOn('dash', resource);
    const before = snapshot(vault);
    replaceWithLink(sub, vault);
    await expect(resource.apply(await sandboxedWriter(), state, noPriorChanges)).rejects.toMatchObject(linkError);
    await expect(probeOn('dash', resource)).rejects.toMatchObject({
      code: 'Refused',
      message: expect.stringContaining(sub),
    });
    expect(snapshot(vault)).toEqual(before);
    expect(existsSync(`${dir}/copy`)).toBe(false);
  },
);

describe.each([
  ['a symlink', (path: string, target: string) => replaceWithLink(path, target)],
  [
    'a hard link',
    (path: string, target: string) => {
      rmSync(path);
      linkSync(target, path);
    },
  ],
  [
    'a pipe',
    (path: string) => {
      rmSync(path);
      execFileSync('mkfifo', [path]);
    },
  ],
])('a file that is replaced with %s after the probe', (_, replace) => {
  it.each(readers)('is not used by %s', async (__, make) => {
    const { dir, sub, vault } = await setUp();
    const resource = make(sub, dir);
    const state = await probeOn('dash', resource);
    const before = snapshot(vault);
    replace(`${sub}/f`, `${vault}/f`);
    await expect(resource.apply(await sandboxedWriter(), state, noPriorChanges)).rejects.toMatchObject({
      code: 'CommandFailed',
    });
    expect((await runOn('dash', resource.probe.script)).stdout.toString()).not.toContain('secret');
    expect(snapshot(vault)).toEqual(before);
    expect(existsSync(`${dir}/copy`)).toBe(false);
  });
});

describe.each(shells)('under %s', (shell) => {
  it.each([
    { where: 'a directory of root', mode: 0o755, uid: 0, gid: 0, linkOwner: 0, isFollowed: true },
    { where: 'a directory that group root can write to', mode: 0o775, uid: 0, gid: 0, linkOwner: 0, isFollowed: true },
    { where: 'a sticky directory', mode: 0o1777, uid: 0, gid: 0, linkOwner: 0, isFollowed: true },
    { where: 'a sticky directory', mode: 0o1777, uid: 0, gid: 0, linkOwner: user, isFollowed: false },
    { where: 'a directory of root', mode: 0o755, uid: 0, gid: 0, linkOwner: user, isFollowed: false },
    { where: 'a group-writable directory', mode: 0o775, uid: 0, gid: user, linkOwner: 0, isFollowed: false },
    { where: 'a world-writable directory', mode: 0o777, uid: 0, gid: 0, linkOwner: 0, isFollowed: false },
    { where: "a user's directory", mode: 0o755, uid: user, gid: user, linkOwner: 0, isFollowed: false },
  ])(
    'a link of user $linkOwner in $where is followed: $isFollowed',
    async ({ mode, uid, gid, linkOwner, isFollowed }) => {
      const { dir, sub, vault } = await setUp();
      replaceWithLink(sub, '../vault', linkOwner);
      chownSync(`${dir}/home`, uid, gid);
      chmodSync(`${dir}/home`, mode);
      const outcome = await converge(shell, directory(sub, { mode: 0o711 })).then(
        () => 'changed',
        () => 'refused',
      );
      expect([outcome, modeAndOwner(vault)]).toEqual(isFollowed ? ['changed', '711 0:0'] : ['refused', '755 0:0']);
    },
  );

  it("checks every link on the way, also behind root's", async () => {
    const { dir, sub, vault } = await setUp();
    replaceWithLink(sub, vault);
    symlinkSync(sub, `${dir}/shortcut`);
    await expect(converge(shell, file(`${dir}/shortcut/f`, { content: '' }))).rejects.toMatchObject(linkError);
  });

  it("writes, edits and backs up files in a user's directory, and leaves nothing else there", async () => {
    const { sub } = await setUp();
    const validate = (candidate: string) => sh`grep -q ok ${candidate}`;
    await converge(shell, line(`${sub}/f`, { line: 'ok', validate }));
    expect([readTree(sub), modeAndOwner(sub, 'f')]).toEqual([{ f: 'own\nok\n' }, `644 ${user}:${user}`]);
    await expect(converge(shell, file(`${sub}/f`, { content: 'bad', validate }))).rejects.toThrow('validation failed');
    await converge(shell, file(`${sub}/f`, { content: 'ok', backup: true, validate, ...mine }));
    expect(Object.values(readTree(sub))).toEqual(['ok', 'own\nok\n']);
  });

  it('writes to the directory that it has verified, though the user replaces it during the write', async () => {
    const { sub, vault } = await setUp();
    const before = snapshot(vault);
    const validate = () => sh`mv ${sub} ${sub}.moved && ln -s ${vault} ${sub} && chown -h ${user} ${sub}`;
    await expect(converge(shell, file(`${sub}/f`, { content: 'new', validate, ...mine }))).rejects.toMatchObject(
      linkError,
    );
    expect([snapshot(vault), readFileSync(`${sub}.moved/f`, 'utf8')]).toEqual([before, 'new']);
  });

  it('does not chown what the user puts in the place of the temporary file', async () => {
    const { sub, vault } = await setUp();
    const before = snapshot(vault);
    const validate = () => sh`for t in ${sub}/.f.konverge.*; do mv "$t" ${sub}/moved && ln -s ${vault}/f "$t"; done`;
    await converge(shell, file(`${sub}/f`, { content: 'new', validate, ...mine }));
    expect([snapshot(vault), readFileSync(`${sub}/f`, 'utf8')]).toEqual([before, 'new']);
  });

  // Below /tmp, which everybody can write to, a batch would never use its shared stat and sha256sum.
  it('a batch gives the answers of single probes, and starts three programs for the paths of root', async () => {
    const dir = mkdtempSync('/run/konverge-test-');
    onTestFinished(() => rmSync(dir, { recursive: true }));
    makeTree(dir, {
      same: 'x',
      'two  spaces é': 'x',
      'back\\slash': 'x',
      other: 'y',
      link: '-> same',
      dangling: '-> é\nb\n',
      'd/f': 'x',
      'home/l': '-> ../d',
    });
    chownSync(`${dir}/home`, user, user);
    const probes = (names: readonly string[]) =>
      names
        .flatMap((name) => [
          file(`${dir}/${name}`, { content: 'x' }),
          absent(`${dir}/${name}`),
          directory(`${dir}/${name}`),
        ])
        .map(({ probe }) => probe.script);
    const linkProbes = (names: readonly string[]) =>
      names.map((name) => resources.symlink(`${dir}/${name}`, 'x').probe.script);
    const all = [
      ...probes(['same', 'two  spaces é', 'back\\slash', 'other', 'link', 'd', 'no/f', 'home/l/f']),
      line(`${dir}/other`, { line: '' }).probe.script,
      ...linkProbes(['link', 'dangling', 'same', 'home/l', 'no']),
    ];
    const session = sessionOn(shell);
    const batched = await runBatched(all, (scripts) => session.run(scripts));
    expect(session.trips).toBe(1);
    expect(batched.map(({ stdout }) => String(stdout))).toEqual(
      (await session.run(all)).map(({ stdout }) => String(stdout)),
    );
    if (shell === 'busybox sh') return;
    const stubs = ['stat', 'sha256sum', 'readlink'].map((name) => [
      `bin/${name}`,
      `#!/bin/sh\necho ${name} >>${dir}/log; exec /usr/bin/${name} "$@"`,
    ]);
    makeTree(dir, Object.fromEntries(stubs));
    await runBatched([...probes(['same', 'd/f', 'd', 'no/f']), ...linkProbes(['link', 'dangling'])], (scripts) =>
      sessionOn(shell, { path: [`${dir}/bin`] }).run(scripts),
    );
    expect(readFileSync(`${dir}/log`, 'utf8')).toBe('stat\nsha256sum\nreadlink\n');
  });
});

it("downloads into a user's directory without using a planted partial file", async () => {
  const { sub, vault } = await setUp();
  const sha256 = createHash('sha256').update('payload').digest('hex');
  const resource = download(`${sub}/f`, {
    urls: [`${(await serve({ '/x': { body: Buffer.from('payload') } })).url}/x`],
    sha256,
  });
  const before = snapshot(vault);
  const part = `${sub}/.f.konverge.${sha256.slice(0, 12)}.part`;
  symlinkSync(vault, part);
  await expect(converge('dash', resource)).rejects.toMatchObject(linkError);
  renameSync(part, `${sub}/.f.konverge.old`);
  await converge('dash', resource);
  expect([snapshot(vault), readdirSync(sub)]).toEqual([before, ['f']]);
});

it("without root, follows the user's own links", async () => {
  const { dir, sub } = await setUp();
  chmodSync(dir, 0o755);
  makeTree(`${dir}/home`, { current: '-> sub' });
  lchownSync(`${dir}/home/current`, user, user);
  const wrap = ['setpriv', `--reuid=${user}`, `--regid=${user}`, '--clear-groups'];
  await converge('dash', file(`${dir}/home/current/f`, { content: 'new', ...mine }), { wrap });
  await converge('dash', tree(`${dir}/home/current/t`, { from: `${dir}/source`, ...mine }), { wrap });
  expect(readTree(sub)).toEqual({ f: 'new', 't/f': 'new\n' });
});
