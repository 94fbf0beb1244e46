import { execSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { readFileSync, symlinkSync } from 'node:fs';
import { expect, it } from 'vitest';
import { secret } from '../../../../lib/core/secret.ts';
import type { AnyResource } from '../../../../lib/resources/contract.ts';
import {
  archive,
  directory,
  download,
  file,
  line,
  attributes as setAttributes,
  tree,
  unarchive,
} from '../../../../lib/resources/files/index.ts';
import { serve } from '../../../support/file-server.ts';
import { changeLines, makeTree, modeAndOwner, readTree } from '../../../support/file-trees.ts';
import { converge, type RunEnvironment, tempDir } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';
import { machine } from '../machine.ts';

const run = (command: string) => execSync(command, { encoding: 'utf8', stdio: 'pipe' });

/** Creates `dest/f` with an attribute and a capability, and sources that would replace it. */
async function setUp(hasAcl = true) {
  const dir = makeTree(await tempDir(), { 'dest/f': 'old\n', 'source/f': 'new\n', bin: '/' });
  const [dest, path] = [`${dir}/dest`, `${dir}/dest/f`];
  run(`cd ${dir}; chmod 755 .; tar -cf a.tar -C source f; ${hasAcl ? 'setfacl -m u:77:rw dest/f;' : ''}
setfattr -n user.tag -v kept dest/f; /usr/sbin/setcap cap_net_raw+p dest/f`);
  const body = readFileSync(`${dir}/a.tar`);
  const { url } = await serve({ '/a.tar': { body }, '/f': { body: Buffer.from('new\n') } });
  const tar = { urls: [`${url}/a.tar`], sha256: hash('sha256', body) };
  const plain = { urls: [`${url}/f`], sha256: hash('sha256', 'new\n') };
  const attributes = () =>
    run(`getfacl -cnEp ${path} | grep :77: ; getfattr --absolute-names -m '^(user|security)' ${path}`).match(
      /^[^#\n].*/gm,
    );
  /** Puts the cp and ls of BusyBox first on PATH. */
  const busybox = (environment: RunEnvironment): RunEnvironment => {
    for (const name of ['cp', 'ls']) symlinkSync('/usr/bin/busybox', `${dir}/bin/${name}`);
    return { ...environment, path: [`${dir}/bin`] };
  };
  return { dir, dest, path, tar, plain, attributes, busybox };
}

const extended = ['security.capability', 'user.tag'];
const all = ['user:77:rw-', ...extended];

const resources: [string, (fixture: Awaited<ReturnType<typeof setUp>>) => AnyResource][] = [
  ['file', ({ path }) => file(path, { content: 'new\n', mode: 0o644 })],
  ['line', ({ path }) => line(path, { line: 'new', match: /old/, mode: 0o644 })],
  ['download', ({ path, plain }) => download(path, { ...plain, mode: 0o644 })],
  ['tree', ({ dir, dest }) => tree(dest, { from: `${dir}/source`, mode: 0o644 })],
  ['unarchive', ({ dest, tar }) => unarchive(dest, tar)],
  ['archive', ({ dest, tar }) => archive(dest, { name: 'a', ...tar, members: { f: 'f' }, mode: 0o644 })],
];

it.each(resources.flatMap(([kind, make]) => ['GNU', 'BusyBox'].map((cp) => ({ kind, cp, make }))))(
  '$kind keeps the ACL and extended attributes with the cp of $cp',
  async ({ cp, make }) => {
    const fixture = await setUp();
    const box = await sandbox({ layers: ['/var/cache'] });
    const environment = cp === 'GNU' ? box.environment : fixture.busybox(box.environment);
    await converge('dash', make(fixture), environment);
    expect([readTree(fixture.dest), modeAndOwner(fixture.path)]).toEqual([{ f: 'new\n' }, '644 0:0']);
    expect(fixture.attributes()).toEqual(all);
    expect(await converge('dash', make(fixture), environment)).toEqual([]);
  },
);

it('tree keeps the extended attributes of files without an ACL', async () => {
  const { dir, dest, attributes } = await setUp(false);
  await converge('busybox sh', tree(dest, { from: `${dir}/source` }));
  expect([readTree(dest), attributes()]).toEqual([{ f: 'new\n' }, extended]);
});

it('download sets the owner and group, also in a directory of that user', async () => {
  const { dest, path, plain, attributes } = await setUp();
  run(`chown 78 ${dest}`);
  await converge('dash', download(path, { ...plain, owner: '78', group: '79', mode: 0o640 }));
  expect([readTree(dest), modeAndOwner(path), attributes()]).toEqual([{ f: 'new\n' }, '640 78:79', all]);
  expect(
    changeLines(await converge('dash', download(path, { ...plain, owner: '78', group: '0', mode: 0o640 }))),
  ).toHaveLength(1);
  expect(modeAndOwner(path)).toBe('640 78:0');
});

it('a new mode alone keeps the capabilities', async () => {
  const { path, attributes } = await setUp();
  await converge('dash', file(path, { content: 'old\n', mode: 0o755 }));
  expect(attributes()).toEqual(all);
});

it('a new secret does not get the ACL, and its removal is listed', async () => {
  const { path, attributes } = await setUp();
  const resource = file(path, { content: secret('kept-attributes-secret'), mode: 0o640 });
  expect(changeLines(await converge('dash', resource))).toContain('remove ACL (secret)');
  expect([modeAndOwner(path), attributes()]).toEqual(['640 0:0', extended]);
  run(`setfacl -m u:77:r ${path}`);
  expect(await converge('dash', resource)).toEqual([]);
});

it('an extended attribute is no ACL, although ls marks it (a stub of the ls of uutils)', async () => {
  const { path, attributes } = await setUp(false);
  const host = await machine();
  await host.stub(
    'ls',
    `[ "$1" != --version ] || exec echo 'ls (uutils coreutils) 0.12.0'
for last; do :; done
if [ "$(/usr/bin/getfattr --absolute-names -m - "$last")" ]; then /bin/ls "$@" | sed 's/^\\(.\\{10\\}\\) /\\1+ /'; else /bin/ls "$@"; fi`,
  );
  expect(await host.ensure(file(path, { content: secret('first-secret'), mode: 0o640 }))).not.toContain(
    'remove ACL (secret)',
  );
  expect(attributes()).toEqual(extended);

  run(`setfacl -m u:77:r ${path}`);
  expect(await host.ensure(file(path, { content: secret('second-secret'), mode: 0o640 }))).toContain(
    'remove ACL (secret)',
  );
  expect(attributes()).toEqual(extended);

  await host.stub('getfacl', 'exit 127');
  expect(await host.notes(file(path, { content: 'public', mode: 0o640, group: '79' }))).toEqual([]);
});

it('an ordinary user replaces a read-only file, and keeps its attributes', async () => {
  const { dest, path, attributes } = await setUp();
  run(`chown -R 78:78 ${dest}; chmod 444 ${path}`);
  const wrap = ['setpriv', '--reuid=78', '--regid=78', '--clear-groups'];
  await converge('dash', file(path, { content: 'new\n', owner: '78', group: '78', mode: 0o444 }), { wrap });
  expect([modeAndOwner(path), attributes()]).toEqual(['444 78:78', ['user:77:rw-', 'user.tag']]);
});

const groupEntry = (path: string) => run(`getfacl -acEp ${path} | grep ^group::`).trim();

it.each([
  ...resources,
  ['a new mode of a file', ({ path }) => file(path, { content: 'old\n', mode: 0o644 })],
  ['attributes', ({ path }) => setAttributes(path, { mode: 0o644 })],
] satisfies typeof resources)(
  '%s gives the group the access of the mode, although the ACL denied it',
  async (_, make) => {
    const fixture = await setUp();
    run(`setfacl -m group::--- ${fixture.path}`);
    await converge('dash', make(fixture), (await sandbox({ layers: ['/var/cache'] })).environment);
    expect([groupEntry(fixture.path), fixture.attributes()?.[0]]).toEqual(['group::r--', 'user:77:rw-']);
  },
);

it.each([
  ...resources,
  ['a new owner of a file', ({ path }) => file(path, { content: 'old\n', owner: '78' })],
  ['attributes', ({ path }) => setAttributes(path, { mode: 0o644, owner: '78' })],
] satisfies typeof resources)('%s does not widen the ACL while the mode and group stay', async (_, make) => {
  const fixture = await setUp();
  run(`setfacl -m group::--- ${fixture.path}; chmod 644 ${fixture.path}`);
  const { environment } = await sandbox({ layers: ['/var/cache'] });
  expect(await converge('dash', make(fixture), environment)).not.toEqual([]);
  expect(groupEntry(fixture.path)).toBe('group::---');
});

it('a new group lists the change of its ACL entry', async () => {
  const { path } = await setUp();
  run(`setfacl -m group::--- ${path}`);
  const changes = await converge('dash', file(path, { content: 'new\n', mode: 0o664, group: '79' }));
  expect(changes).toContainEqual({ path: 'ACL', from: 'group::---', to: 'group::rw-', isDetail: true });
  expect(groupEntry(path)).toBe('group::rw-');
});

it.each([
  ['an edit', (path: string) => line(path, { line: 'new' })],
  ['a file', (path: string) => file(path, { content: 'new' })],
])('%s without a mode does not give the group the access of the mask', async (_, make) => {
  const { path } = await setUp();
  run(`setfacl -m group::--- ${path}`);
  await converge('dash', make(path));
  expect(groupEntry(path)).toBe('group::---');
});

it('a path that is up to date has a fault if its ACL denies the named group', async () => {
  const { dest, path } = await setUp();
  run(
    `chgrp 79 ${dest} ${path}; setfacl -m u:77:r,group::---,other::--- ${path}; setfacl -m u:77:rx,group::r--,other::--- ${dest}`,
  );
  const host = await machine();
  const resource = file(path, { content: 'old\n', mode: 0o640, group: '79' });
  const faults = async ({ probe }: AnyResource) => probe.faults?.(await host.read(probe)).map(({ message }) => message);
  expect(await faults(resource)).toEqual([expect.stringContaining('gives the group 79 ---, not r--')]);
  expect(await faults(directory(dest, { mode: 0o750, group: '79' }))).toEqual([
    expect.stringContaining('r--, not r-x'),
  ]);
  run(`setfacl -m group::r-- ${path}`);
  expect(await faults(resource)).toEqual([]);
  await host.stub('getfacl', 'exit 127');
  expect(await host.notes(resource)).toEqual([expect.stringContaining('install acl')]);
});
