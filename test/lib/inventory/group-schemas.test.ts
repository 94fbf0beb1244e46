import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { reveal } from '../../../lib/core/secret.ts';
import { createCluster, firstHost } from '../../../lib/inventory/cluster.ts';
import { groupVars, hostVars } from '../../../lib/inventory/define.ts';
import { withDefaultMaps } from '../../../lib/inventory/group-schemas.ts';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { secretString } from '../../../lib/inventory/secret-schema.ts';
import type { InventoryDefinition } from '../../../lib/inventory/types.ts';
import { ageBlock, createTestIdentity } from '../../support/age-identities.ts';
import { createInventoryFolder, loadFromFolder, rejectionMessage } from '../../support/inventory.ts';

const nginx = z.strictObject({ port: z.int().default(80), key: secretString().optional() });
const vars = groupVars('group_vars', {
  all: z.strictObject({ level: z.string().default('none') }),
  web: z.strictObject({ nginx }),
  api: z.strictObject({ nginx }),
  odd: z.strictObject({ nginx: z.string() }),
  db: z.strictObject({ min: z.int(), max: z.int().default(9) }).refine(({ min, max }) => min <= max, 'min exceeds max'),
});
const fleet: InventoryDefinition = {
  vars,
  hosts: { 'web1.example': { address: '1', vars: { level: 'inline' } }, db1: { address: '2' } },
  groups: { web: ['web1.example'], api: ['web1.example'], db: ['db1'] },
};
type Files = Readonly<Record<string, string>>;
const load = (files: Files, changes: Partial<InventoryDefinition> = {}, options = {}) =>
  loadFromFolder(createInventoryFolder({ 'db.yaml': 'min: 1\n', ...files }), { ...fleet, ...changes }, options);

describe('a schema per group', () => {
  test('a host has only the vars of its groups, which all.yaml and -e may set', async () => {
    const overrides = await parseOverrides(['max=5']);
    const { hosts } = await load({ 'all.yaml': 'nginx: { port: 81 }\n' }, {}, { overrides });
    expect(hosts.map((host) => host.vars)).toEqual([
      { level: 'inline', nginx: { port: 81 } },
      { level: 'none', min: 1, max: 5 },
    ]);
  });

  test.each<[string, Files, RegExp, Partial<InventoryDefinition>?]>([
    ['a missing var', { 'db.yaml': '' }, /min: is missing \(db1\)/],
    ["a failed refinement of a group's schema", { 'db.yaml': 'min: 10\n' }, /min exceeds max \(db1\)/],
    ['a misspelled var', { 'web.yaml': 'ngnix: {}\n' }, /web.yaml:1:1 {2}ngnix: no such var.*\n.*'nginx'/],
    ["another group's var", { 'web.yaml': 'min: 1\n' }, /web.yaml:1:1 {2}min: is a var of the group db/],
    ["another group's var on a host", { '/host_vars/db1.yaml': 'nginx: {}\n' }, /db1.yaml:1:1 .* web or api or odd/],
    ['two schemas for one var', {}, /different schemas.* web and odd/, { groups: { ...fleet.groups, odd: ['web'] } }],
  ])('%s is the only problem', async (_, files, expected, changes = {}) => {
    const message = await rejectionMessage(load(files, changes));
    expect(message).toMatch(/^1 problem/);
    expect(message).toMatch(expected);
  });

  test.each([[{ web: nginx }], [{ all: nginx, web: z.string() }]])('groupVars refuses schemas %#', (schemas) => {
    expect(() => Reflect.apply(groupVars, undefined, ['.', schemas])).toThrow(/not an object schema/);
  });

  test('firstHost and hostVars give the vars of another host, or refuse', async () => {
    const { group } = createCluster(await load({}));
    expect(hostVars(firstHost(group('web')), z.strictObject({ nginx }))).toEqual({ nginx: { port: 80 } });
    expect(() => hostVars(firstHost(group('db')), z.object({ nginx }))).toThrow(/db1: nginx: is missing/);
    expect(() => firstHost(group('db').rest)).toThrow(/no hosts/);
  });
});

const defaults = z.object({ a: z.int().default(1) });

test.each<[string, z.ZodType, unknown, unknown]>([
  ['nested maps', z.object({ x: z.object({ y: defaults }) }), {}, { x: { y: { a: 1 } } }],
  [
    'a wrapped map',
    z.object({ x: defaults.readonly(), y: defaults.transform(({ a }) => a) }),
    {},
    { x: { a: 1 }, y: 1 },
  ],
  ['an optional map', z.object({ x: defaults.optional() }), {}, {}],
  ['list items', z.array(z.object({ x: defaults })), [{}], [{ x: { a: 1 } }]],
  ['record values', z.record(z.string(), z.object({ x: defaults })), { k: {} }, { k: { x: { a: 1 } } }],
  ['a union', z.union([z.object({ x: defaults }), z.strictObject({})]), {}, {}],
])('defaults apply without prefault: %s', (_, schema, value, expected) => {
  expect(schema.parse(withDefaultMaps(value, schema))).toEqual(expected);
});

describe('groups of groups', () => {
  const groups = { web: ['web1.example'], db: ['db1'], prod: ['web', 'db', 'db1'], earth: ['prod'] };

  test('a group has the hosts of its children, whose vars take precedence', async () => {
    const files = { 'earth.yaml': 'level: earth\nmax: 7\n', 'prod.yaml': 'level: prod\nmin: 0\n' };
    const loaded = await load(files, { groups });
    expect(loaded.groups.get('earth')).toEqual(['db1', 'web1.example']);
    expect(loaded.hosts[1]).toMatchObject({ groups: ['earth', 'prod', 'db'], vars: { level: 'prod', min: 1, max: 7 } });
  });

  test.each([
    [{ a: ['a'] }, /group a contains itself/],
    [{ a: ['b'], b: ['db', 'a'] }, /group b contains itself/],
    [{ a: ['prodd'] }, /did you mean 'prod'/],
  ])('%j is refused', async (more, expected) => {
    expect(await rejectionMessage(load({}, { groups: { ...groups, ...more } }))).toMatch(expected);
  });
});

describe('host_vars', () => {
  test('override hosts.ts, and may be encrypted or a directory', async () => {
    const identity = await createTestIdentity();
    const files = {
      '/host_vars/web1.example.yaml': `level: file\nnginx:\n  key: ${ageBlock(await identity.encrypt('tls-key-1'), 4)}`,
      '/host_vars/db1/a.yaml': 'max: 3\nlevel: a\n',
      '/host_vars/db1/b.yaml.age': await identity.encrypt('level: b\n'),
    };
    const { hosts, showVars } = await load(files, {}, { env: { KONVERGE_AGE_IDENTITY: identity.key } });
    expect(hosts.map((host) => host.vars)).toMatchObject([{ level: 'file' }, { level: 'b', max: 3 }]);
    const [key] = hosts.slice(0, 1).map((host) => hostVars(host, z.object({ nginx })).nginx.key);
    expect(key && reveal(key)).toBe('tls-key-1');
    expect(JSON.stringify(showVars('web1.example'))).not.toContain('tls-key-1');
  });

  test('a file for an unknown host is noted, and one in the wrong case is refused', async () => {
    expect((await load({ '/host_vars/db2.yaml': '' })).notes).toEqual([expect.stringMatching(/no host[^]*'db1'/)]);
    expect(await rejectionMessage(load({ '/host_vars/DB1.yaml': '' }))).toContain('DB1.yaml  matches no host');
  });
});

test.each([
  [{ ssh: { port: 2222 } }, '(no error)'],
  [{ ssh: { host: 'other' } }, '(no error)'],
  [{ ssh: { jump: 'bastion' } }, '(no error)'],
  [{ local: true }, '(no error)'],
  [{ ssh: { port: 22, user: 'admin' } }, 'same address'],
  [{ address: '2', ssh: { transport: 'putty' } }, 'unknown ssh.transport'],
  [{ address: '2', ssh: { options: ['-v'] } }, 'not a list of Name=value'],
])('a second host with %j gives %s', async (entry: object, expected) => {
  const hosts = { 'web1.example': { address: '1' }, db1: { address: '1', ...entry } };
  expect(await rejectionMessage(load({}, { hosts }))).toContain(expected);
});
