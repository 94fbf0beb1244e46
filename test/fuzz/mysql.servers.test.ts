// Sequences of declarations against real servers. After each run, real logins are compared with a model.

import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import * as mysql from '../../entries/mysql.ts';
import { secret } from '../../lib/index.ts';
import { hostWith } from '../applications/mysql/host.ts';
import { type MysqlServer, startMysql } from '../support/mysql-server.ts';
import { assertProperty } from './property.ts';

const fragments = [
  ...Array.from('\'"`\\%_.-@;#$/* \t\n\ré家ßİ'),
  '\\q',
  '\\C ',
  '-- ',
  '/*!',
  '*/',
  '\ndelimiter ',
  '$(id)',
  'a',
  'Z',
];
const oddText = (maxLength: number) =>
  fc.array(fc.constantFrom(...fragments), { minLength: 1, maxLength }).map((parts) => parts.join(''));

/** A statement that needs the privilege. */
const attempts = {
  SELECT: (database) => `SELECT 1 FROM ${database}.t WHERE 0`,
  INSERT: (database) => `INSERT INTO ${database}.t VALUES (1)`,
  DELETE: (database) => `DELETE FROM ${database}.t`,
  'CREATE TEMPORARY TABLES': (database) => `CREATE TEMPORARY TABLE ${database}.tmp (a INT)`,
};

// The marker makes a password recognizable in a log, however the rest is escaped.
const marker = 'pw7f3a';
const password = fc.tuple(oddText(6), fc.constantFrom('', '🔑'), oddText(2)).map(([a, b, c]) => a + marker + b + c);
const privileges = fc.oneof(
  fc.constant(['ALL']),
  fc.subarray(Object.keys(attempts), { minLength: 1 }),
  fc.constant([]),
);

/** One run. For each user and database, `undefined` leaves it undeclared, and null or false declares it absent. */
const maybe = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: undefined, freq: 4 });
const times = <T>(length: number, value: fc.Arbitrary<T>) => fc.array(value, { minLength: length, maxLength: length });
const step = fc.record({
  passwords: times(2, maybe(fc.option(password))),
  databases: times(3, maybe(fc.constantFrom(true, true, true, false))),
  grants: times(2, times(3, fc.option(privileges, { nil: undefined, freq: 2 }))),
});

const quoted = (name: string): string => `\`${name.replaceAll('`', '``')}\``;

async function expectAccess(server: MysqlServer, user, databases): Promise<void> {
  // MySQL treats an unknown user as one with a random plugin, which may be one that is not loaded.
  const denied = user.password === undefined ? /Access denied|Plugin .* is not loaded/ : /Access denied/;
  for (const former of user.former.slice(-1).filter((text) => text !== user.password))
    await expect(server.sql('SELECT 1', { user: user.name, password: former })).rejects.toThrow(denied);
  if (user.password === undefined) return;

  const cases = databases
    .filter(({ exists }) => exists)
    .flatMap(({ name }) => Object.keys(attempts).map((privilege) => [name, privilege]));
  const sql = cases.map(([name, privilege]) => `${attempts[privilege](quoted(name))}; SELECT @@error_count;`);
  const errors = await server.sql(`SELECT 'in'; ${sql.join('')}`, { user: user.name, password: user.password });

  const isGranted = ([name, privilege]) => ['ALL', privilege].some((each) => user.grants.get(name)?.includes(each));
  expect(errors.split('\n')).toEqual(['in', ...cases.map((each) => (isGranted(each) ? '0' : '1'))]);
}

test.each(['MariaDB', 'MySQL 8.4', 'MySQL 9.6'] as const)(
  '%s: a login can do exactly what was declared',
  async (flavor) => {
    const server = await startMysql(flavor);
    onTestFinished(() => server.stop());
    const { socket } = server;
    const { converge } = hostWith(server.environment);
    let count = 0;

    async function check(userName, databaseName, host, steps): Promise<void> {
      const id = ++count;
      // Names that only a wildcard or a collation would confuse.
      const users = ['u', 'U'].map((end) => ({
        name: `${id}${userName}${end}`,
        password: undefined,
        former: [],
        grants: new Map(),
      }));
      const databases = ['_a', 'xa', '%'].map((end) => ({ name: `${databaseName}${id}${end}`, exists: false }));

      for (const declared of steps) {
        const resources = [];
        for (const [i, user] of users.entries()) {
          const next = declared.passwords[i];
          if (next === undefined) continue;
          if (user.password !== undefined) user.former.push(user.password);
          user.password = next ?? undefined;
          if (next === null) user.grants.clear();
          resources.push(
            next === null
              ? mysql.mysqlUserAbsent(user.name, { socket, host })
              : mysql.mysqlUser(user.name, { socket, host, password: secret(next) }),
          );
        }

        for (const [i, database] of databases.entries()) {
          if (declared.databases[i] === undefined) continue;
          database.exists = declared.databases[i];
          resources.push(
            (database.exists ? mysql.mysqlDatabase : mysql.mysqlDatabaseAbsent)(database.name, { socket }),
          );
        }

        for (const [i, user] of users.entries()) {
          for (const [j, { name: database, exists }] of databases.entries()) {
            const names = declared.grants[i][j];
            if (names === undefined || user.password === undefined || (names.length > 0 && !exists)) continue;
            user.grants.set(database, names);
            resources.push(
              (names.length > 0 ? mysql.mysqlGrant : mysql.mysqlGrantAbsent)(user.name, {
                socket,
                host,
                database,
                privileges: names,
              }),
            );
          }
        }

        await converge(...resources);

        for (const { name, exists } of databases) {
          const created = server.sql(`CREATE TABLE IF NOT EXISTS ${quoted(name)}.t (a INT) ENGINE = MEMORY`);
          expect(await created.catch(String)).toMatch(exists ? /^$/ : /Unknown database/);
        }
        for (const user of users) await expectAccess(server, user, databases);
      }
    }

    const hosts = fc.constantFrom(undefined, '%', 'Local%');
    // Shrinking would take hundreds of runs.
    const sequence = fc.noShrink(fc.tuple(oddText(2), oddText(3), hosts, times(4, step)));
    await assertProperty([sequence], (values) => check(...values), 50);

    const logs = server.readLogs();
    expect([logs.includes('CREATE USER IF NOT EXISTS'), logs.includes('--batch')]).toEqual([true, true]);
    expect([marker, Buffer.from(marker).toString('hex')].filter((text) => logs.includes(text))).toEqual([]);
  },
  1_800_000,
);
