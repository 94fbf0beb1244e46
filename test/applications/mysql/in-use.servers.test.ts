// Servers that have an earlier administrator's accounts and grants, beside a second server.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import * as k from '../../../entries/mysql.ts';
import { acceptNotes, secret, tasks } from '../../../lib/index.ts';
import { type MysqlServer, startMysql } from '../../support/mysql-server.ts';
import { hostWith } from './host.ts';
import { runHistories } from './sequences.ts';

const flavors = ['MariaDB', 'MySQL 8.4'] as const;
const servers = new Map<string, MysqlServer>();
const password = 'first word';

beforeAll(async () => {
  const settings = ['--skip-name-resolve', '--character-set-server=utf8mb4', '--collation-server=utf8mb4_unicode_ci'];
  await Promise.all(
    flavors.map(async (flavor) => {
      const own = flavor === 'MariaDB' ? [] : ['--caching-sha2-password-digest-rounds=11000'];
      servers.set(flavor, await startMysql(flavor, [...settings, ...own], { hasPort: true }));
    }),
  );
  return () => Promise.all(servers.values().map((server) => server.stop()));
});

describe.each(flavors)('%s', (flavor) => {
  const isMariadb = flavor === 'MariaDB';
  let server: MysqlServer;
  let host: ReturnType<typeof hostWith>;

  beforeAll(() => {
    server = servers.get(flavor);
    host = hostWith(server.environment);
  });
  afterEach(() =>
    server.sql("DELETE FROM mysql.db WHERE User = ''; DROP USER IF EXISTS ''@localhost; FLUSH PRIVILEGES"),
  );

  const on = (options = {}) => ({ socket: server.socket, ...options });
  const user = (name, options = {}) => k.mysqlUser(name, on({ password: secret(password), ...options }));
  const grant = (name, database, ...privileges) => k.mysqlGrant(name, on({ database, privileges }));
  const canLogIn = (name, login = {}) =>
    server.sql('SELECT 1', { user: name, password, ...login }).then(Boolean, () => false);
  const can = async (name, sql) =>
    (await server.sql(`${sql}; SELECT @@error_count`, { user: name, password }).catch(() => '')).endsWith('0');
  const createTable = (database) => `CREATE DATABASE ${database}; CREATE TABLE ${database}.t (a INT);`;

  test('generated sequences end as declared or fail, also after a restart', { timeout: 600_000 }, async () => {
    const { successes, faults } = await runHistories(server, isMariadb ? 6 : 4);
    expect(successes).toBeGreaterThan(1);
    expect([...faults]).not.toEqual([]);
  });

  test('does not guess among several servers, and names the one that it changes', async () => {
    await server.sql('CREATE DATABASE kept');
    const optionFile = join(server.folder, '.my.cnf');
    writeFileSync(optionFile, `[client]\nsocket=${server.socket}\n`);

    const error = await host.run([k.mysqlDatabaseAbsent('kept')]).catch((thrown) => thrown);
    expect(error.details.id).toBe('mysql-several-servers');
    for (const { socket } of servers.values()) expect(error.message).toContain(socket);

    const changes = ['drop database with its data', `server: ${server.socket}`];
    expect(await host.run([acceptNotes(k.mysqlDatabaseAbsent('kept'), 'mysql-several-servers')], true)).toHaveLength(2);
    expect(await host.converge(k.mysqlDatabaseAbsent('kept', { optionFile }))).toEqual(changes);
  });

  test.each([
    ['127.0.0.0/8', !isMariadb],
    ['127.0.0.0/255.0.0.0', true],
    ['127.0.0.1/255.0.0.0', false],
    ['127.0.0.1/8', false],
    ['0.0.0.0/0.0.0.0', false],
    ['127.0.0.01', !isMariadb],
    ['%.example.com', false],
  ])('the host %s is refused unless a client can match it', async (from, matches) => {
    await server.sql(`CREATE USER net@'${from}' IDENTIFIED BY '${password}'`);
    const observed = await canLogIn('net', { overTcp: true });
    const id = await host.run([user('net', { host: from })], true).then(
      () => undefined,
      (error) => error.details.id,
    );
    await server.sql(`DROP USER net@'${from}'`);

    expect([observed, id]).toEqual([matches, matches ? undefined : 'mysql-login-blocked']);
  });

  test('a remote user fails while the server listens only on the loopback address', async () => {
    await expect(host.run([user('remote', { host: '192.0.2.%' })])).rejects.toThrow('listens only on 127.0.0.1');
  });

  test('an account that another one hides fails, unless both are declared', async () => {
    await server.sql("CREATE USER ''@localhost, ''@'127.9.9.9'");
    await expect(host.run([user('web', { host: '%' })])).rejects.toThrow("the anonymous account ''@localhost");
    expect(await canLogIn('web')).toBe(false);

    const dropped = await host.converge(user('web', { host: '127.0.%' }), k.mysqlUserAbsent('', on()));
    expect(dropped.slice(2)).toEqual(["drop ''@127.9.9.9", "drop ''@localhost"]);
    expect(await canLogIn('web')).toBe(true);

    await server.sql("CREATE USER both1@localhost IDENTIFIED BY 'other'; CREATE USER ''@localhost");
    await expect(host.run([user('both1', { host: '%' })])).rejects.toThrow('the server takes both1@localhost');
    expect(await host.run([user('both1', { host: '%' }), user('both1', { password: secret('other') })])).toEqual([]);
  });

  test('a locked account fails, and stays locked', async () => {
    await server.sql(`CREATE USER locked1@localhost IDENTIFIED BY '${password}' ACCOUNT LOCK`);
    await expect(host.run([user('locked1')])).rejects.toThrow('is locked');
    expect(await canLogIn('locked1')).toBe(false);
  });

  test('a removal without a host fails while the user can still log in, unless that account is declared', async () => {
    await server.sql(`CREATE USER gone@'%' IDENTIFIED BY '${password}'`);
    await expect(host.run([k.mysqlUserAbsent('gone', on())])).rejects.toThrow('mysql-login-remains');

    expect(await host.run([k.mysqlUserAbsent('gone', on()), user('gone', { host: '%' })])).toEqual([]);
    expect(await host.run([k.mysqlUserAbsent('gone', on({ host: 'localhost' }))])).toEqual([]);
  });

  test.runIf(!isMariadb)("discards a second password, and hashes with the server's rounds", async () => {
    await server.sql(`CREATE USER dual1@localhost IDENTIFIED BY 'oldest';
ALTER USER dual1@localhost IDENTIFIED BY 'old' RETAIN CURRENT PASSWORD`);
    expect(await canLogIn('dual1', { password: 'oldest' })).toBe(true);

    expect(await host.converge(user('dual1'))).toEqual(['set password (secret)', 'discard second password']);
    expect([await canLogIn('dual1', { password: 'oldest' }), await canLogIn('dual1')]).toEqual([false, true]);
    expect(await server.sql("SELECT LEFT(authentication_string, 7) FROM mysql.user WHERE User = 'dual1'")).toBe(
      '$A$00B$',
    );
  });

  test('an undeclared global privilege is drift, if konverge has created the user', async () => {
    await server.sql(`CREATE USER found1@localhost IDENTIFIED BY '${password}'`);
    await host.run([user('made')]);
    const escalate = () => server.sql('GRANT ALL ON *.* TO made@localhost, found1@localhost WITH GRANT OPTION');

    await escalate();
    expect(await host.converge(user('made'), user('found1'))).toEqual(['revoke ALL, GRANT OPTION on *']);
    const read = 'SELECT 1 FROM mysql.user WHERE 0';
    expect([await can('made', read), await can('found1', read)]).toEqual([false, true]);

    // Another playbook may have the grant.
    expect(await host.converge(grant('made', '*', 'PROCESS'))).toEqual(['grant PROCESS']);
    expect(await host.run([user('made')])).toEqual([]);
    await escalate();
    expect(await host.converge(user('made'), grant('made', '*', 'PROCESS', 'GRANT OPTION'))).toHaveLength(1);
    expect(await host.converge(grant('made', '*', 'PROCESS'))).toEqual(['revoke GRANT OPTION']);

    await host.converge(k.mysqlGrantAbsent('made', on({ database: '*' })));
    await escalate();
    expect(await host.converge(user('made'))).toHaveLength(1);
  });

  test('a grant lists what it hides of a pattern, and a removal fails while the pattern opens the database', async () => {
    await host.run([user('tenant')]);
    await server.sql(`${createTable('tenant_1')} GRANT ALL ON \`tenant\\_%\`.* TO tenant@localhost`);

    const changes = await host.converge(grant('tenant', 'tenant_1', 'SELECT'));
    expect(changes).toEqual(['grant SELECT', expect.stringMatching(/^hide .*INSERT.* of the grant on tenant\\_% to/)]);
    expect(await can('tenant', 'INSERT INTO tenant_1.t VALUES (1)')).toBe(false);

    const absent = (database) => k.mysqlGrantAbsent('tenant', on({ database }));
    await expect(host.run([absent('tenant_1')])).rejects.toThrow('has ALL through the grant on tenant\\_%');
    expect(await host.run([absent('tenant_1'), absent('tenant\\_%')])).toEqual([
      { path: 'revoke ALL on the pattern tenant\\_%' },
    ]);
    expect(await can('tenant', 'SELECT a FROM tenant_1.t')).toBe(false);
  });

  test('a grant on a database that does not exist fails, unless its user can create that or a later step does', async () => {
    await host.run([user('early')]);
    for (const database of ['tenant_%', 'my_shop.*', '*.*'])
      await expect(host.run([grant('early', database, 'ALL')], true)).rejects.toThrow('does not exist');

    const typo = tasks('typo', ({ ensure }) => ensure(grant('early', 'crn', 'SELECT')));
    expect(JSON.stringify((await host.hosts.run(typo, 'db1', { check: true })).notes)).toContain('may fail');
    await expect(host.hosts.run(typo, 'db1')).rejects.toThrow('mysql-database-missing');

    await host.run([
      grant('early', 'later', 'SELECT'),
      k.mysqlDatabase('later', on()),
      grant('early', 'own_db', 'ALL'),
    ]);
    expect(await can('early', 'CREATE DATABASE own_db')).toBe(true);
  });

  test('a replaced grant keeps its grant option', async () => {
    await host.run([user('option1')]);
    await server.sql(`${createTable('my_shop')} GRANT ALL ON my_shop.* TO option1@localhost WITH GRANT OPTION`);

    await host.converge(grant('option1', 'my_shop', 'ALL'));
    expect(await server.sql("SELECT Db, Grant_priv FROM mysql.db WHERE User = 'option1'")).toBe('my\\\\_shop\tY');
  });

  test('a new database has the collation of the server, and is not created open to every user', async () => {
    const resources = [{}, { charset: 'utf8mb4' }, { charset: 'latin1' }].map((options, i) =>
      k.mysqlDatabase(`new${i}`, on(options)),
    );
    await host.converge(...resources);
    const collations =
      "SELECT DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME LIKE 'new_' ORDER BY SCHEMA_NAME";
    expect(await server.sql(collations)).toBe('utf8mb4_unicode_ci\nutf8mb4_unicode_ci\nlatin1_swedish_ci');

    await server.sql(
      "INSERT INTO mysql.db (Host, Db, User, Select_priv) VALUES ('%', 'test%', '', 'Y'); FLUSH PRIVILEGES",
    );
    const database = k.mysqlDatabase('test_shop', on());
    for (const check of [true, false])
      await expect(host.run([database], check)).rejects.toThrow('every user could use');
    expect(await host.converge(k.mysqlUserAbsent('', on()), database)).toEqual(["drop ''@%", 'create database']);
  });

  test.runIf(!isMariadb)('with partial_revokes, a grant on a revoked database takes one run', async () => {
    await server.sql(`SET GLOBAL partial_revokes = ON; ${createTable('partial1')} CREATE USER partial1@localhost;
GRANT SELECT ON *.* TO partial1@localhost; REVOKE SELECT ON partial1.* FROM partial1@localhost`);
    expect(await host.converge(grant('partial1', 'partial1', 'SELECT'))).toEqual(['grant SELECT']);
  });
});
