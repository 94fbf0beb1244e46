import { expect, test } from 'vitest';
import * as k from '../../../entries/mysql.ts';
import { fakeHosts, host, plannedContent, planRole } from '../../../entries/testing.ts';
import { secret, tasks } from '../../../lib/index.ts';
import { hostWith } from './host.ts';

const password = secret('correct-horse');
const describedHost = () => fakeHosts({ hosts: [host('db1', '192.0.2.11')], state: {} });
const role = (...resources) => tasks('database', ({ ensure }) => ensure(resources));

const shop = [
  k.mysqlUser('shop', { password, host: '%' }),
  k.mysqlDatabase('shop'),
  k.mysqlGrant('shop', { host: '%', database: 'shop', privileges: ['SELECT'] }),
];

test('a described host gets the statements, without the password', async () => {
  const absent = [k.mysqlUserAbsent('a'), k.mysqlDatabaseAbsent('a'), k.mysqlGrantAbsent('a', { database: 'a' })];
  const { appliedChanges } = await describedHost().run(role(...shop, ...absent), 'db1');

  expect(appliedChanges.map(({ name, ran }) => [name, ran[0]?.stdin.split('\n')[1]])).toEqual([
    ['mysqlUser shop@%', expect.stringMatching(/^CREATE USER IF NOT EXISTS `shop`@`%` .* AS '\*\w{40}';$/)],
    ['mysqlDatabase shop', 'CREATE DATABASE IF NOT EXISTS `shop` CHARACTER SET `utf8mb4`;'],
    ['mysqlGrant shop@% on shop', 'GRANT SELECT ON `shop`.* TO `shop`@`%`;'],
  ]);
  expect(JSON.stringify(appliedChanges)).not.toContain('correct-horse');
});

test('leftovers are named, without code that drops a database', async () => {
  const hosts = describedHost();
  const listLeftovers = async (...resources) =>
    (await hosts.run(role(...resources), 'db1', { playbook: 'site' })).undeclared;
  await listLeftovers(...shop);

  expect((await listLeftovers()).map(({ kind, name, removal }) => [kind, name, removal])).toEqual([
    ['mysqlGrant', 'shop@% on shop', "mysqlGrantAbsent('shop', { host: '%', database: 'shop' })"],
    ['mysqlDatabase', 'shop', undefined],
    ['mysqlUser', 'shop@%', "mysqlUserAbsent('shop', { host: '%' })"],
  ]);

  const absent = [
    k.mysqlUserAbsent('shop', { host: '%' }),
    k.mysqlGrantAbsent('shop', { host: '%', database: 'shop' }),
  ];
  expect(await listLeftovers(...absent, k.mysqlDatabaseAbsent('shop'))).toEqual([]);
});

test("the removal of a user also ends its grants as leftovers, and not another account's", async () => {
  // This server has only the grant for localhost. The names in a query are in hex.
  const answer = (_host: string, script: string) =>
    /'query\W/.test(script)
      ? `#\tserver\n1\t0\n#\tquery\n${script.includes(Buffer.from('localhost').toString('hex')) ? 'SELECT\tNO' : ''}\n#\tend`
      : undefined;
  const hosts = fakeHosts({ hosts: [host('db1', '192.0.2.11')], state: {}, answer });
  const other = k.mysqlGrant('shop', { database: 'shop', privileges: ['SELECT'] });
  await hosts.run(role(...shop, other), 'db1', { playbook: 'site' });

  const step = role(k.mysqlUserAbsent('shop', { host: '%' }), k.mysqlDatabase('shop'));
  const { undeclared } = await hosts.run(step, 'db1', { playbook: 'site' });

  expect(undeclared.map(({ name }) => name)).toEqual(['shop@localhost on shop']);
});

test('without a client, --check says that each resource may change, and a run fails', async () => {
  const { run } = hostWith({});

  const reason = 'the server, which is not installed yet';
  expect((await run(shop, true)).map(({ dependsOn }) => dependsOn)).toEqual([reason, reason, reason]);
  await expect(run([k.mysqlDatabaseAbsent('shop')])).rejects.toThrow('neither mariadb nor mysql is installed');
});

test.each<() => unknown>([
  ...['', 'a ', 'a\0', '🔑', 'a'.repeat(65), undefined].map((name) => () => k.mysqlDatabase(name)),
  ...['', "a'b", 'a b'].map((name) => () => k.mysqlUser('a', { password, host: name })),
  ...['plain', secret(''), secret('a\0b'), secret('ä'.repeat(129)), undefined].map(
    (value) => () => k.mysqlUser('a', { password: value }),
  ),
  ...[[], 'ALL', ['SELECT,INSERT'], ['SELECT (a)']].map(
    (privileges) => () => k.mysqlGrant('a', { database: 'a', privileges }),
  ),
  () => k.mysqlUser('', { password }),
  () => k.mysqlGrant('a', { privileges: ['ALL'] }),
  () => k.mysqlDatabase('a', { charset: 'utf8; DROP' }),
  () => k.mysqlDatabase('a', { socket: 'relative' }),
  () => k.mysqlDatabaseAbsent('MySQL'),
])('bad input %# is refused before connecting', (create) => {
  expect(create).toThrow(expect.objectContaining({ code: 'BadInput' }));
});

test('konverge/testing runs the role on a described host', async () => {
  const settings = { 'bind-address': '*', log_bin: true, init_connect: 'SET @a = "#\\"', slow_query_log: false };
  const { appliedChanges } = await describedHost().run(k.mariadb({ settings }), 'db1');
  expect(appliedChanges.map(({ name }) => name)).toContain('service mariadb');

  const plan = await planRole(k.mariadb({ settings }));
  expect(plannedContent(plan, '/etc/mysql/mariadb.conf.d/99-konverge.cnf').split('\n').slice(1)).toEqual([
    '[mariadbd]',
    'bind_address = "*"',
    String.raw`init_connect = "SET @a = \"#\\\""`,
    'log_bin',
    'slow_query_log = 0',
    '',
  ]);
});

test.each([{ 'a b': 1 }, { port: '1\nskip_grant_tables' }, { bind_address: '*', 'bind-address': '::' }])(
  'the role refuses the settings %j',
  async (settings) => {
    await expect(planRole(k.mariadb({ settings }))).rejects.toMatchObject({ code: 'BadInput' });
  },
);
