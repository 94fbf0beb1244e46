import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import {
  mysqlDatabase,
  mysqlDatabaseAbsent,
  mysqlGrant,
  mysqlGrantAbsent,
  mysqlUser,
  mysqlUserAbsent,
} from '../../../entries/mysql.ts';
import { command, secret, sh } from '../../../lib/index.ts';
import { type MysqlServer, startMysql } from '../../support/mysql-server.ts';
import { shells, tempDir } from '../../support/resource-harness.ts';
import { hostWith } from './host.ts';

const [first, second] = ["pw7f3a 'one\\ ä", 'pw7f3a "two$'];

const userCreation = ['create user', 'set password (secret)'];

describe.each(['MariaDB', 'MySQL 8.4'] as const)('%s', (flavor) => {
  const isMariadb = flavor === 'MariaDB';
  let server: MysqlServer;
  let host: ReturnType<typeof hostWith>;

  beforeAll(async () => {
    server = await startMysql(flavor, isMariadb ? [] : ['--mysql-native-password=ON']);
    host = hostWith(server.environment);
    return () => server.stop();
  });

  const on = (options = {}) => ({ socket: server.socket, ...options });
  const user = (name, password = first, options = {}) =>
    mysqlUser(name, on({ password: secret(password), ...options }));
  const grant = (name, database, ...privileges) => mysqlGrant(name, on({ database, privileges }));
  const canLogIn = (name, password) =>
    server.sql('SELECT 1', { user: name, password }).then(
      (out) => out === '1',
      () => false,
    );
  const canRead = async (name, database) =>
    (await server.sql(`SELECT COUNT(*) FROM ${database}.t`, { user: name, password: first }).catch(() => '')) === '0';
  const createTables = (...databases) =>
    server.sql(databases.map((name) => `CREATE DATABASE ${name}; CREATE TABLE ${name}.t (a INT);`).join(''));

  async function setGlobal(setting, value, former) {
    await server.sql(`SET GLOBAL ${setting} = ${value}`);
    onTestFinished(async () => {
      await server.sql(`SET GLOBAL ${setting} = ${former}`);
    });
  }

  test.each(shells)('creates and removes a user, a database and a grant, under %s', async (shell) => {
    const { converge } = hostWith(server.environment, shell);
    const name = 'my-shop.example';

    const created = await converge(user(name), mysqlDatabase(name, on()), grant(name, name, 'ALL'));
    expect(created).toEqual([...userCreation, 'create database', 'grant ALL']);
    const use = `USE \`${name}\`; CREATE TABLE t (a INT); SELECT COUNT(*), @@character_set_database FROM t`;
    expect(await server.sql(use, { user: name, password: first })).toBe('0\tutf8mb4');

    const absent = [
      mysqlGrantAbsent(name, on({ database: name })),
      mysqlUserAbsent(name, on()),
      mysqlDatabaseAbsent(name, on()),
    ];
    expect(await converge(...absent)).toEqual(['revoke ALL', 'drop user', 'drop database with its data']);
    expect(await canLogIn(name, first)).toBe(false);
  });

  test('probes all resources in one round trip', async () => {
    const resources = [
      user('trip'),
      mysqlDatabase('trip', on()),
      grant('trip', 'trip', 'SELECT'),
      mysqlUserAbsent('none', on()),
    ];
    await host.run(resources);

    const before = host.session.trips;
    await host.run(resources);
    expect(host.session.trips - before).toBe(1);
  });

  test('a new password ends the old one, and neither reaches a log', async () => {
    await host.converge(user('rotated'));
    expect(await canLogIn('rotated', first)).toBe(true);

    expect(await host.converge(user('rotated', second))).toEqual(['set password (secret)']);
    expect([await canLogIn('rotated', first), await canLogIn('rotated', second)]).toEqual([false, true]);
    expect(server.readLogs().includes('ALTER USER `rotated`')).toBe(true);
    expect(server.readLogs().includes('pw7f3a')).toBe(false);
  });

  test('accepts a hash that the server has made', async () => {
    const names = Array.from({ length: 8 }, (_, i) => `salted${i}`);
    await server.sql(names.map((name) => `CREATE USER ${name}@localhost IDENTIFIED BY 'by-the-server';`).join(''));

    expect(await host.run(names.map((name) => user(name, 'by-the-server')))).toEqual([]);
  });

  test('the longest password works', async () => {
    await host.converge(user('long', 'ä'.repeat(128)));
    expect(await canLogIn('long', 'ä'.repeat(128))).toBe(true);
  });

  test('a failed statement is reported without its hash', async () => {
    const file = join(await tempDir(), 'reader.cnf');
    await host.converge(
      user('reader', 'only-reads'),
      grant('reader', '*', 'SELECT', isMariadb ? 'REPLICA MONITOR' : 'REPLICATION CLIENT'),
    );
    writeFileSync(file, '[client]\nuser=reader\npassword=only-reads\n');

    const error = await host.run([user('denied', first, { optionFile: file })]).catch((thrown) => thrown);
    expect(error.details.said).toMatch(/^ERROR 1227.*CREATE USER privilege/m);
    expect(JSON.stringify(error.details)).not.toMatch(/\$A\$|\*[\dA-F]{40}/);
  });

  test.runIf(isMariadb)('root keeps its login through unix_socket', async () => {
    expect(await host.converge(user('root'))).toEqual(['set password (secret)']);
    expect(await server.sql('SHOW CREATE USER')).toMatch(/VIA mysql_native_password USING '\*\w{40}' OR unix_socket$/);
  });

  test.runIf(!isMariadb)('replaces mysql_native_password, and refuses to replace auth_socket', async () => {
    await server.sql(`CREATE USER old@localhost IDENTIFIED WITH mysql_native_password BY 'by-the-server';
INSTALL PLUGIN auth_socket SONAME 'auth_socket.so'; CREATE USER peer@localhost IDENTIFIED WITH auth_socket`);

    expect(await host.converge(user('old', 'by-the-server'))).toContain(
      'authentication mysql_native_password → caching_sha2_password',
    );
    expect(await canLogIn('old', 'by-the-server')).toBe(true);
    await expect(host.run([user('peer')], true)).rejects.toThrow('through auth_socket');
    for (const name of ['x'.repeat(33), ' trimmed'])
      await expect(host.run([user(name)], true)).rejects.toThrow('MySQL cannot store the name');
  });

  test('does not end its own login', async () => {
    const resources = [
      mysqlUserAbsent('root', on()),
      grant('root', '*', 'SELECT'),
      ...(isMariadb ? [] : [user('root')]),
    ];
    for (const resource of resources) await expect(host.run([resource])).rejects.toThrow('would lose its access');
  });

  test('drops the anonymous user, and tells accounts apart by host and by case', async () => {
    await server.sql("CREATE USER ''@'elsewhere', twin@localhost");

    const resources = [
      mysqlUserAbsent('', on({ host: 'Elsewhere' })),
      user('Twin'),
      user('twin', first, { host: '127.1.%' }),
    ];
    expect(await host.converge(...resources)).toEqual(['drop user', ...userCreation, ...userCreation]);
  });

  test('changes only the privileges that differ', async () => {
    await host.converge(user('delta'), mysqlDatabase('delta', on()), grant('delta', 'delta', 'SELECT', 'INSERT'));

    expect(await host.converge(grant('delta', 'delta', 'select', 'LOCK TABLES'))).toEqual([
      'grant LOCK TABLES',
      'revoke INSERT',
    ]);
    // The binary log has no newline between its statements.
    const revocations = server
      .readLogs()
      .toString()
      .match(/REVOKE [A-Z ,]+ ON `delta`/g);
    expect(new Set(revocations)).toEqual(new Set(['REVOKE INSERT ON `delta`']));
  });

  test.each(['*', 'every'])("ALL on %s is the server's own ALL", async (database) => {
    const name = `all${database.length}`;
    await server.sql(
      `CREATE USER ${name}@localhost; GRANT ALL ON ${database}.* TO ${name}@localhost WITH GRANT OPTION`,
    );
    expect(await host.run([grant(name, database, 'ALL PRIVILEGES')])).toEqual([]);

    expect(await host.converge(mysqlGrantAbsent(name, on({ database })))).toEqual(['revoke ALL, GRANT OPTION']);
    expect(await server.sql(`SHOW GRANTS FOR ${name}@localhost`)).toBe(
      `GRANT USAGE ON *.* TO \`${name}\`@\`localhost\``,
    );
    expect(await host.converge(grant(name, database, 'ALL'))).toEqual(['grant ALL']);
  });

  test('knows REPLICATION CLIENT by each name', async () => {
    const changes = await host.converge(user('monitor'), grant('monitor', '*', 'REPLICATION CLIENT'));
    expect(changes).toContain(isMariadb ? 'grant BINLOG MONITOR' : 'grant REPLICATION CLIENT');
  });

  test("replaces another tool's grant in which _ is a wildcard", async () => {
    await createTables('shop_a', 'shopxa');
    await host.converge(user('wild'));
    await server.sql('GRANT SELECT ON shop_a.* TO wild@localhost');
    expect(await canRead('wild', 'shopxa')).toBe(true);

    expect(await host.converge(grant('wild', 'shop_a', 'SELECT'))).toEqual([
      'grant SELECT',
      'revoke SELECT on the pattern shop_a',
    ]);
    expect([await canRead('wild', 'shop_a'), await canRead('wild', 'shopxa')]).toEqual([true, false]);
  });

  test.runIf(!isMariadb)('does not escape _ with partial_revokes', async () => {
    await setGlobal('partial_revokes', 'ON', 'OFF');
    await createTables('part_a', 'partxa');

    await host.converge(user('part'), grant('part', 'part_a', 'SELECT'));
    expect([await canRead('part', 'part_a'), await canRead('part', 'partxa')]).toEqual([true, false]);
  });

  test('a grant does not create its user', async () => {
    const resources = [grant('typo', 'shop', 'SELECT')];
    for (const check of [true, false])
      await expect(host.run(resources, check)).rejects.toThrow('the user typo@localhost does not exist');

    const withOtherHost = [user('typo', first, { host: '%' }), ...resources];
    await expect(host.run(withOtherHost, true)).rejects.toThrow('the user typo@localhost does not exist');

    const withCommand = [command('accounts', { unless: sh`false`, run: sh`:` }), ...resources];
    expect((await host.run(withCommand, true))[1]).toEqual({
      path: 'grant SELECT',
      dependsOn: 'command accounts, because the user typo@localhost does not exist',
    });
  });

  test('refuses what the server would reject, before the first change', async () => {
    const cases = [
      [grant('early', 'shop', 'SELCT'), 'no privilege SELCT'],
      [grant('early', 'shop', 'PROCESS'), 'no privilege PROCESS for a database'],
      [grant('early', '_'.repeat(33), 'SELECT'), 'too long'],
      [mysqlDatabase('early', on({ collation: 'utf8mb4_none' })), 'Unknown collation'],
      [mysqlDatabase('early', on({ charset: 'latin1', collation: 'utf8mb4_bin' })), 'not valid for'],
    ];
    for (const [resource, message] of cases) await expect(host.run([user('early'), resource])).rejects.toThrow(message);
    expect(await canLogIn('early', first)).toBe(false);
  });

  test('changes the default charset only if it is declared, and keeps the tables', async () => {
    await server.sql('CREATE DATABASE legacy CHARACTER SET latin1; CREATE TABLE legacy.t (a TEXT)');
    expect(await host.run([mysqlDatabase('legacy', on())])).toEqual([]);

    expect(await host.converge(mysqlDatabase('legacy', on({ charset: 'utf8' })))).toEqual([
      'charset of new tables latin1 → utf8mb3',
    ]);
    expect(await host.converge(mysqlDatabase('legacy', on({ collation: 'utf8mb4_bin' })))).toHaveLength(2);
    expect(await host.run([mysqlDatabase('legacy', on({ charset: 'utf8mb4' }))])).toEqual([]);
    expect(await server.sql('SHOW CREATE TABLE legacy.t')).toContain('CHARSET=latin1');
  });

  test.each(['is a replica', 'has read_only set'])('does not write to a server that %s', async (reason) => {
    await host.converge(user('copied'));
    if (reason === 'is a replica') {
      // Replication is never started. MariaDB's connection has a name, which SHOW SLAVE STATUS would not list.
      await server.sql(
        isMariadb
          ? "CHANGE MASTER 'a' TO MASTER_HOST = 'localhost'"
          : "CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'localhost'",
      );
      onTestFinished(async () => {
        await server.sql(isMariadb ? "RESET SLAVE 'a' ALL" : 'RESET REPLICA ALL');
      });
    } else await setGlobal('read_only', 'ON', 'OFF');

    expect(await host.run([user('copied'), mysqlDatabaseAbsent('none', on())])).toEqual([]);
    for (const resource of [
      user('copied', second),
      mysqlDatabase('new', on()),
      grant('copied', 'new', 'ALL'),
      mysqlUserAbsent('copied', on()),
    ]) {
      for (const check of [true, false]) await expect(host.run([resource], check)).rejects.toThrow(reason);
    }
    expect(await canLogIn('copied', first)).toBe(true);
  });

  test("does not depend on the client's options or the server's sql_mode", async () => {
    const optionFile = join(await tempDir(), 'my.cnf');
    writeFileSync(
      optionFile,
      `[client]\nsocket=${server.socket}\n[mysql]\ntable\nvertical\nverbose\nforce\nxml\nsafe-updates\nselect-limit=1\ndefault-character-set=latin1\n`,
    );
    await setGlobal('sql_mode', "'ANSI,NO_BACKSLASH_ESCAPES,PAD_CHAR_TO_FULL_LENGTH'", 'DEFAULT');

    const options = { optionFile, password: secret(first), database: 'ü_\\', privileges: ['ALL'] };
    const named = `server: ${server.socket}`;
    expect(
      await host.converge(mysqlUser('ü\\', options), mysqlDatabase('ü_\\', options), mysqlGrant('ü\\', options)),
    ).toEqual([...userCreation, named, 'create database', named, 'grant ALL', named]);
    expect(await canLogIn('ü\\', first)).toBe(true);
  });

  test('a server that is down or denies the login has an unknown state', async () => {
    const optionFile = join(await tempDir(), 'wrong.cnf');
    writeFileSync(optionFile, '[client]\nuser=stranger\npassword=wrong\n');

    for (const [options, reason] of [
      [{ socket: join(server.folder, 'none') }, "Can't connect"],
      [on({ optionFile }), 'Access denied'],
    ]) {
      const resources = [
        mysqlUserAbsent('a', options),
        user('b', first, options),
        mysqlGrant('b', { ...options, database: 'b', privileges: ['ALL'] }),
      ];
      const reasons = (await host.run(resources, true)).map(({ dependsOn }) => dependsOn);
      expect(reasons).toEqual(resources.map(() => expect.stringContaining(reason)));
      await expect(host.run(resources)).rejects.toThrow(reason);
    }
  });
});

test('finds a database by its lowercase name with lower_case_table_names', async () => {
  const server = await startMysql('MariaDB', ['--lower-case-table-names=1']);
  onTestFinished(() => server.stop());
  const options = { socket: server.socket, password: secret(first), database: 'My_Shop', privileges: ['ALL'] };

  const resources = [mysqlUser('Shop', options), mysqlDatabase('My_Shop', options), mysqlGrant('Shop', options)];
  expect(await hostWith(server.environment).converge(...resources)).toHaveLength(4);
});
