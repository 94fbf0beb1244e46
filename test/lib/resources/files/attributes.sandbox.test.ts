import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, linkSync } from 'node:fs';
import { expect, it } from 'vitest';
import { type AttributesOptions, attributes } from '../../../../lib/resources/files/attributes.ts';
import { changeLines, makeTree, modeAndOwner } from '../../../support/file-trees.ts';
import { converge, noPriorChanges, probeOn, shells, tempDir } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';

it.each(shells)("sets only what is named, on any type and through root's link, under %s", async (shell) => {
  const dir = makeTree(await tempDir(), { f: '', 'd/in': '', link: '-> f' });
  execFileSync('mkfifo', [`${dir}/pipe`]);
  chownSync(`${dir}/f`, 4242, 4242);
  expect(changeLines(await converge(shell, attributes(`${dir}/link`, { mode: 0o600 })))).toEqual(['mode 0644 → 0600']);
  await converge(shell, attributes(`${dir}/d`, { group: '7' }));
  await converge(shell, attributes(`${dir}/pipe`, { clearMode: 0o077, owner: '8' }));
  expect(['f', 'd', 'd/in', 'pipe'].map((name) => modeAndOwner(dir, name))).toEqual([
    '600 4242:4242',
    '755 0:7',
    '644 0:0',
    '600 8:0',
  ]);
});

it('changes /etc/shadow and system directories', async () => {
  const { environment } = await sandbox({ folders: ['/home'] });
  expect(await converge('dash', attributes('/etc/shadow', { mode: 0o400 }), environment)).toHaveLength(1);
  expect(await converge('dash', attributes('/home', { mode: 0o711 }), environment)).toHaveLength(1);
});

it.each<[AttributesOptions, readonly string[]]>([
  [{ mode: 0o640, owner: '7' }, ['750 7:0', '750 7:4242', '640 7:0', '640 7:0']],
  [{ mode: 0o600, directoryMode: 0o2770 }, ['2770 0:0', '2770 4242:4242', '600 0:0', '600 0:0']],
  [{ clearMode: 0o007, group: '7' }, ['750 0:7', '750 4242:7', '750 0:7', '640 0:7']],
])('applies %j recursively, and skips symlinks', async (options, expected) => {
  const dir = makeTree(await tempDir(), {
    'top/d/-x y': '#!',
    'top/f': '',
    'top/d/l': '-> ../../vault',
    'vault/f': '',
  });
  chownSync(`${dir}/top/d`, 4242, 4242);
  const changes = await converge('dash', attributes(`${dir}/top`, { ...options, recursive: true }));
  expect(changes.at(-1)?.path).toContain('3 entries');
  expect(['.', 'd', 'd/-x y', 'f'].map((name) => modeAndOwner(dir, 'top', name))).toEqual(expected);
  expect(['top/d/l', 'vault', 'vault/f'].map((name) => modeAndOwner(dir, name))).toEqual([
    '777 0:0',
    '755 0:0',
    '644 0:0',
  ]);
});

it("does not give away root's file through a hard link in a user's directory", async () => {
  const dir = makeTree(await tempDir(), { home: '/', secret: '' });
  chownSync(`${dir}/home`, 4242, 4242);
  linkSync(`${dir}/secret`, `${dir}/home/link`);
  await expect(converge('dash', attributes(`${dir}/home`, { owner: '4242', recursive: true }))).rejects.toMatchObject({
    details: { said: expect.stringContaining('hard link') },
  });
  expect(modeAndOwner(dir, 'secret')).toBe('644 0:0');
});

it('lists the entries for a user that does not exist yet', async () => {
  const resource = attributes(makeTree(await tempDir(), { f: '' }), { owner: 'no-such-user', recursive: true });
  expect(resource.diff(await probeOn('dash', resource), noPriorChanges).at(-1)?.path).toContain('1 entry');
});

it.each(['missing', 'dangling'])('fails for the path %s, unless ifExists is set', async (name) => {
  const dir = makeTree(await tempDir(), { dangling: '-> nowhere' });
  chmodSync(dir, 0o755);
  await expect(converge('dash', attributes(`${dir}/${name}`, { mode: 0o600 }))).rejects.toMatchObject({
    code: 'Refused',
  });
  expect(
    await converge('dash', attributes(`${dir}/${name}`, { mode: 0o600, ifExists: true, recursive: true })),
  ).toEqual([]);
});

it.each<[string, AttributesOptions]>([
  ['/srv/x', {}],
  ['/srv/x', { mode: 644 }],
  ['/srv/x', { owner: '-R' }],
  ['/srv/x', { mode: 0o600, clearMode: 0o022 }],
  ['/srv/x', { directoryMode: 0o700 }],
  ['/usr', { owner: 'ada', recursive: true }],
])('rejects %s with %j', (path, options) => {
  expect(() => attributes(path, options)).toThrow(expect.objectContaining({ code: 'BadInput' }));
});
