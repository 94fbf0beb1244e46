import { expect, test } from 'vitest';
import { createVerifier, isVerifierOf } from '../../../applications/postgres/password.ts';
import * as k from '../../../entries/postgres.ts';
import { fakeHosts, host, plannedContent, planRole, resourceTitles } from '../../../entries/testing.ts';
import { secret, tasks } from '../../../lib/index.ts';
import { isRemovalCall } from '../../../lib/resources/subjects/stored-code.ts';

const inShop = { database: 'shop' };
const directory = '/etc/postgresql/15/main';

test.each([
  ['not a valid PostgreSQL name', () => k.postgresDatabase('ü'.repeat(32))],
  ['not a valid PostgreSQL name', () => k.postgresDatabase('shop', { owner: '' })],
  ['not a valid PostgreSQL name', () => k.postgresExtension('a\0b', inShop)],
  ['undefined is not a valid PostgreSQL name', () => k.postgresGrant('ada', { access: 'read' })],
  ["access is 'SELECT'", () => k.postgresGrant('ada', { ...inShop, access: 'SELECT' })],
  ['reserves the name public', () => k.postgresUser('public')],
  ['later runs need postgres', () => k.postgresUser('postgres', { superuser: false })],
  ['later runs need postgres', () => k.postgresUserAbsent('postgres')],
  ['the server needs template1', () => k.postgresDatabaseAbsent('template1')],
  ['superuser is not a boolean', () => k.postgresUser('ada', { superuser: 'no' })],
  ['a member of itself', () => k.postgresUser('ada', { memberOf: ['staff', 'ada'] })],
  ["memberOf: '' is not a valid PostgreSQL name", () => k.postgresUser('ada', { memberOf: '' })],
  ['transferObjects is not a boolean', () => k.postgresDatabase('shop', { transferObjects: 'no' })],
  ['is not a port', () => k.postgresUser('ada', { port: 0 })],
  ['is not a secret', () => k.postgresUser('ada', { password: 'plain' })],
  ['is empty', () => k.postgresUser('ada', { password: secret('') })],
  ["Unicode's normal form", () => k.postgresUser('ada', { password: secret('א\u00a0ב') })],
])('refuses bad input: %s', (message, create) => {
  expect(create).toThrow(expect.objectContaining({ code: 'BadInput', message: expect.stringContaining(message) }));
});

test('a verifier with too many iterations is replaced without computing it', () => {
  const verifier = createVerifier('word', 2);
  expect(isVerifierOf('word', verifier)).toBe(true);
  expect(isVerifierOf('word', verifier.replace('$2:', '$2000000000:'))).toBe(false);
});

test('a leftover has code only if its removal drops no data', () => {
  const removals = [
    k.postgresUser("it's"),
    k.postgresGrant('ada', { ...inShop, schema: 'old', access: 'read', port: 5433 }),
    k.postgresDatabase('shop'),
    k.postgresExtension('postgis', inShop),
  ].map(({ traits }) => traits.subjects[0].removal);

  expect(removals).toEqual([
    `postgresUserAbsent("it's")`,
    "postgresGrantAbsent('ada', { database: 'shop', schema: 'old', port: 5433 })",
    undefined,
    undefined,
  ]);
  expect(removals.slice(0, 2).map(isRemovalCall)).toEqual([true, true]);
});

test('the removal of a database or user also ends its grants and extensions as leftovers', () => {
  const subjects = [
    k.postgresGrant('ada', { ...inShop, access: 'read' }),
    k.postgresExtension('citext', inShop),
    k.postgresGrant('ada', { database: 'shop2', access: 'read' }),
    k.postgresGrant('ada', { ...inShop, access: 'read', port: 5433 }),
  ].map(({ traits }) => traits.subjects[0]);

  expect(subjects.map(k.postgresDatabaseAbsent('shop').traits.excludes)).toEqual([true, true, false, false]);
  expect(subjects.map(k.postgresUserAbsent('ada').traits.excludes)).toEqual([true, false, true, false]);
  expect(k.postgresGrantAbsent('ada', inShop).traits.absentSubjects).toEqual([{ ...subjects[0], removal: undefined }]);
});

test('the dry run, the run and later runs agree that the grants of a dropped database are gone', async () => {
  const databases = new Set(['shop', 'blog']);
  function answer(_host: string, script: string) {
    const hasDatabase = [...databases].some((name) => script.includes(name));
    if (script.includes('removal WHERE') || script.includes('FROM pg_extension WHERE extname'))
      return script.includes('isStandby') ? undefined : `${hasDatabase ? 'exists' : ''}\nexit 0`;
    const server = { name: 'port 5432', isStandby: false, missingUsers: [], hasDatabase };
    return hasDatabase && script.includes('SELECT datname FROM')
      ? `${JSON.stringify(server)}\n{"datname":""}`
      : undefined;
  }
  const hosts = fakeHosts({ hosts: [host('db1', '192.0.2.11')], state: {}, answer });
  async function listLeftovers(resources, check = false) {
    const step = tasks('shop', ({ ensure }) => ensure(resources));
    return (await hosts.run(step, 'db1', { playbook: 'site', check })).undeclared.map(({ name }) => name);
  }
  const grants = ['shop', 'blog'].map((database) => k.postgresGrant('ada', { database, access: 'read' }));
  await listLeftovers([...grants, k.postgresExtension('citext', inShop)]);
  expect(await listLeftovers([])).toHaveLength(3);

  const drop = [k.postgresDatabaseAbsent('shop')];
  expect(await listLeftovers(drop, true)).toEqual(['ada on blog.public']);
  databases.delete('shop');
  expect(await listLeftovers(drop)).toEqual(['ada on blog.public']);
  expect(await listLeftovers([])).toEqual(['ada on blog.public']);
});

test('konverge/testing runs the role and the resources on a described host', async () => {
  const hosts = fakeHosts({
    hosts: [host('db1', '192.0.2.11')],
    state: { files: { [`${directory}/pg_hba.conf`]: '' } },
  });
  const step = tasks('shop', async ({ ensure, use }) => {
    await use(k.postgres({ settings: { listen_addresses: '*' } }));
    await ensure(
      k.postgresUser('shop', { password: secret('example') }),
      k.postgresDatabase('shop', { owner: 'shop' }),
      k.postgresExtension('citext', inShop),
      k.postgresGrant('reports', { ...inShop, access: 'read' }),
      k.postgresGrantAbsent('old', inShop),
      k.postgresUserAbsent('old'),
    );
  });

  const { appliedChanges } = await hosts.run(step, 'db1');
  expect(appliedChanges.map(({ name }) => name).slice(-5)).toEqual([
    'service postgresql@15-main',
    'postgresUser shop',
    'postgresDatabase shop',
    'postgresExtension citext in shop',
    'postgresGrant reports on shop.public',
  ]);
});

test("the role names the cluster of the host's distribution, and quotes settings and rules", async () => {
  const access = [
    { database: 'a "b" #', user: '+admins', from: ['192.0.2.5', '2001:db8::1'] },
    { database: 'all', user: 'replication', from: ['192.0.2.0/24'], tls: true },
  ];
  const os = { family: 'debian', id: 'ubuntu', version: '24.04', major: 24, codename: 'noble' };
  const plan = await planRole(k.postgres({ settings: { 'app.text': String.raw`it's \n` }, access }), { facts: { os } });

  expect(resourceTitles(plan)).toContain('service postgresql@16-main');
  expect(plannedContent(plan, '/etc/postgresql/16/main/conf.d/konverge-restart.conf')).toContain(
    String.raw`app.text = 'it''s \\n'`,
  );
  expect(plannedContent(plan, '/etc/postgresql/16/main/pg_hba.conf').match(/^host.*/gm)).toEqual([
    'host "a ""b"" #" "+admins" 192.0.2.5/32 scram-sha-256',
    'host "a ""b"" #" "+admins" 2001:db8::1/128 scram-sha-256',
    'hostssl all "replication" 192.0.2.0/24 scram-sha-256',
  ]);
  expect(plannedContent(plan, '/etc/postgresql/16/main/pg_hba.conf: require TLS').match(/^host.*/gm)).toEqual([
    'hostnossl all "replication" 192.0.2.0/24 reject',
  ]);
});

test.each([
  { settings: { include: '/etc/passwd' } },
  { settings: { work_mem: '1MB\nfsync = off' } },
  { access: [{ database: '/.*', user: 'ada', from: ['192.0.2.5'] }] },
  { access: [{ database: 'shop', user: 'ada', from: ['192.0.2.5 trust'] }] },
  { access: [{ database: 'shop', user: 'ada', from: ['0.0.0.0'] }] },
  { access: [{ database: 'shop', user: 'ada', from: ['::ffff:192.0.2.5'] }] },
])('the role refuses %j', async (vars) => {
  await expect(planRole(k.postgres(vars))).rejects.toMatchObject({ code: 'BadInput' });
});
