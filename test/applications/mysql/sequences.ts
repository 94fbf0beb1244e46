// Applies generated declarations to a server in use. After each success, real logins must get exactly what was declared.

import * as fc from 'fast-check';
import { expect } from 'vitest';
import * as k from '../../../entries/mysql.ts';
import { type AnyResource, secret } from '../../../lib/index.ts';
import { seed } from '../../fuzz/property.ts';
import type { MysqlServer } from '../../support/mysql-server.ts';
import { hostWith } from './host.ts';

/** The logins that each host matches, on a server with `skip_name_resolve`. */
const origins = {
  '%': ['socket', 'tcp'],
  localhost: ['socket'],
  '127.0.%': ['tcp'],
  '127.0.0.0/255.0.0.0': ['tcp'],
} as const;

const attempts = {
  SELECT: (database: string) => `SELECT 1 FROM ${database}.t WHERE 0`,
  INSERT: (database: string) => `INSERT INTO ${database}.t VALUES (1)`,
  DELETE: (database: string) => `DELETE FROM ${database}.t`,
};

const privileges = fc.oneof(fc.constant(['ALL']), fc.constant([]), fc.subarray(Object.keys(attempts)));
const repairs = ['anonymous', 'pattern', 'namesake', 'table'] as const;

const step = fc.record({
  password: fc.constantFrom('first word', "second 'word"),
  grants: fc.tuple(privileges, privileges),
  hasProcess: fc.boolean(),
  manualGrant: fc.boolean(),
  repairs: fc.subarray([...repairs]),
});

const rounds = 3;
const history = fc.record({
  host: fc.constantFrom('%', '%', 'localhost', '127.0.%', '127.0.0.0/255.0.0.0'),
  /** Whether an earlier administrator has created the account, with a grant on a pattern. */
  exists: fc.boolean(),
  /** Whether there is an account with its name, another password and a wider or narrower host. */
  hasNamesake: fc.boolean(),
  hasTableGrant: fc.boolean(),
  steps: fc.array(step, { minLength: rounds, maxLength: rounds }),
});

type Sample<T> = T extends fc.Arbitrary<infer Value> ? Value : never;
type Step = Sample<typeof step>;

function createLane(server: MysqlServer, sample: Sample<typeof history>, index: number) {
  const { socket } = server;
  const { host } = sample;
  const user = `app${index}`;
  const account = `${user}@'${host}'`;
  const namesake = host === '%' ? 'localhost' : '%';
  const databases = [`lane${index}_shop`, `lane${index}xshop`];
  const pattern = `lane${index}%`;
  const hasTableGrant = sample.exists && sample.hasTableGrant;

  const setUp = [
    ...databases.map((name) => `CREATE DATABASE ${name}; CREATE TABLE ${name}.t (a INT) ENGINE = MEMORY`),
    sample.exists && `CREATE USER ${account} IDENTIFIED BY 'former'; GRANT ALL ON \`${pattern}\`.* TO ${account}`,
    sample.exists &&
      server.flavor !== 'MariaDB' &&
      `ALTER USER ${account} IDENTIFIED BY 'later' RETAIN CURRENT PASSWORD`,
    hasTableGrant && `GRANT DELETE ON ${databases[0]}.t TO ${account}`,
    sample.hasNamesake && `CREATE USER ${user}@'${namesake}' IDENTIFIED BY 'other'`,
    sample.hasNamesake && `GRANT INSERT ON ${databases[0]}.* TO ${user}@'${namesake}'`,
  ].filter(Boolean);

  function declare({ password, grants, hasProcess, repairs: repaired }: Step): readonly AnyResource[] {
    const own = { socket, host };
    const grant = (database: string, names: readonly string[]) =>
      names.length > 0
        ? k.mysqlGrant(user, { ...own, database, privileges: names })
        : k.mysqlGrantAbsent(user, { ...own, database });

    return [
      k.mysqlUser(user, { ...own, password: secret(password) }),
      ...databases.map((database, i) => grant(database, grants[i] ?? [])),
      // Only a user that konverge has created loses its global privileges by itself.
      ...(hasProcess || sample.exists ? [grant('*', hasProcess ? ['PROCESS'] : [])] : []),
      ...(repaired.includes('anonymous') ? [k.mysqlUserAbsent('', { socket })] : []),
      ...(repaired.includes('pattern') ? [grant(pattern, [])] : []),
      ...(repaired.includes('namesake') ? [k.mysqlUserAbsent(user, { socket, host: namesake })] : []),
    ];
  }

  async function expectAccess({ password, grants }: Step): Promise<void> {
    const cases = databases.flatMap((database, i) =>
      Object.entries(attempts).map(([name, attempt]) => ({
        label: `${name} on ${database}`,
        sql: attempt(database),
        isGranted: ['ALL', name].some((each) => grants[i]?.includes(each)),
      })),
    );
    const all = [...cases, { label: 'mysql.user', sql: 'SELECT 1 FROM mysql.user WHERE 0', isGranted: false }];
    const script = all.map(({ label, sql }) => `${sql}; SELECT IF(@@error_count, 'denied', '${label}');`).join('');

    for (const origin of origins[host]) {
      const login = { user, password, overTcp: origin === 'tcp' };
      expect((await server.sql(script, login)).split('\n')).toEqual(
        all.map(({ label, isGranted }) => (isGranted ? label : 'denied')),
      );
      await expect(server.sql('SELECT 1', { ...login, password: 'former' })).rejects.toThrow('Access denied');
    }
  }

  /** What an administrator does by hand before a run. It may fail for what does not exist. */
  async function interfere({ manualGrant, hasProcess, repairs: repaired }: Step, hadProcess: boolean): Promise<void> {
    const statements = [
      // A global grant that is no longer declared is a leftover, which stays.
      manualGrant && (hasProcess || !hadProcess) && `GRANT SELECT ON *.* TO ${account}`,
      hasTableGrant && repaired.includes('table') && `REVOKE DELETE ON ${databases[0]}.t FROM ${account}`,
    ];
    for (const sql of statements) if (sql) await server.sql(`SET sql_mode = DEFAULT; ${sql}`).catch(() => '');
  }

  return { sample, setUp, declare, expectAccess, interfere };
}

/** The classic installation's: an anonymous account, and a grant to everyone without an account. */
const anonymous = `CREATE USER IF NOT EXISTS ''@localhost;
INSERT IGNORE INTO mysql.db (Host, Db, User, Select_priv) VALUES ('%', 'lane%', '', 'Y'); FLUSH PRIVILEGES`;

/**
 * Runs `count` histories side by side, so that they share the restart after each round. The last round repairs all that
 * can make a run fail. Returns the number of earlier runs that succeeded, and the ids with which the others failed.
 */
export async function runHistories(server: MysqlServer, count: number) {
  const { run } = hostWith(server.environment);
  const lanes = (await fc.sample(history, { seed, numRuns: count })).map((each, i) => createLane(server, each, i));
  await server.sql(lanes.flatMap(({ setUp }) => setUp).join(';\n'));
  const result = { successes: 0, faults: new Set<string>() };

  for (let round = 0; round < rounds; round++) {
    const isLast = round === rounds - 1;
    await server.sql(anonymous);

    const checks: (() => Promise<void>)[] = [];
    for (const lane of lanes) {
      const { steps } = lane.sample;
      const declared = isLast ? { ...steps[round], repairs: [...repairs] } : steps[round];
      const context = `seed ${seed}, round ${round}: ${JSON.stringify(lane.sample)}`;
      await lane.interfere(
        declared,
        steps.slice(0, round).some(({ hasProcess }) => hasProcess),
      );

      const error = await run(lane.declare(declared)).then(() => undefined, String);
      if (error !== undefined) {
        const ids = error.match(/(?<=\[)mysql-[a-z-]+(?=\])/g) ?? [];
        expect(!isLast && ids.length > 0, `${error}\n${context}`).toBe(true);
        for (const id of ids) result.faults.add(id);
        continue;
      }

      result.successes += isLast ? 0 : 1;
      expect(await run(lane.declare(declared), true), `--check; ${context}`).toEqual([]);
      const check = () =>
        lane.expectAccess(declared).catch((cause: unknown) => Promise.reject(new Error(context, { cause })));
      await check();
      checks.push(check);
    }

    await server.restart();
    for (const check of checks) await check();
  }
  return result;
}
