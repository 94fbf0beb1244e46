import { badInput, type Resource } from '../../lib/index.ts';
import { grantsPart } from './database.ts';
import { grantQueries, planGrant, recordedGrantQuery } from './grant-plan.ts';
import { checkName, type MysqlAccountOptions, toAccount } from './names.ts';
import { normalize } from './privileges.ts';
import { onServer, serverResource } from './resource.ts';
import { defineServerSubject } from './subjects.ts';

export interface MysqlGrantAbsentOptions extends MysqlAccountOptions {
  /** The name of one database, a pattern as `SHOW GRANTS` spells it, or `*` for the whole server. */
  readonly database: string;
}

export interface MysqlGrantOptions extends MysqlAccountOptions {
  /** The name of one database, in which `_` and `%` are no wildcards, or `*` for the whole server. */
  readonly database: string;
  /** Such as `['SELECT', 'INSERT']` or `['ALL']`. The user's other privileges on this database are revoked. */
  readonly privileges: readonly string[];
}

/**
 * Gives a user exactly these privileges on a database, or on the whole server.
 * @example
 * ```ts
 * await ensure(mysqlGrant('reports', { database: 'shop', privileges: ['SELECT'] }));
 * ```
 */
export function mysqlGrant(user: string, options: MysqlGrantOptions): Resource<unknown> {
  const { privileges } = options;
  const isName = (name: unknown): boolean => typeof name === 'string' && /^\w+( \w+)*$/.test(name);
  if (!Array.isArray(privileges) || privileges.length === 0 || !privileges.every(isName)) {
    throw badInput(`the privileges of the MySQL user ${user} are not a list of names`, {
      fix: "write them as ['SELECT', 'LOCK TABLES'] or ['ALL'], or revoke all of them with mysqlGrantAbsent",
    });
  }

  return grantResource('mysqlGrant', user, options, privileges);
}

/**
 * Revokes what a user was granted on a database, or on the whole server. Its other grants stay.
 * @example
 * ```ts
 * await ensure(mysqlGrantAbsent('reports', { database: 'shop' }));
 * ```
 */
export function mysqlGrantAbsent(user: string, options: MysqlGrantAbsentOptions): Resource<unknown> {
  return grantResource('mysqlGrantAbsent', user, options, []);
}

function grantResource(
  kind: string,
  user: string,
  options: MysqlGrantAbsentOptions,
  privileges: readonly string[],
): Resource<unknown> {
  const { host, database } = options;
  const account = toAccount(user, host);
  checkName('database', database);

  const userId = onServer(account.id, options);
  const steps = { user: `mysqlUser ${userId}`, database: `mysqlDatabase ${onServer(database, options)}` };
  return serverResource({
    kind,
    id: `${userId} on ${database}`,
    options,
    setting: [...new Set(privileges.map((name) => normalize(name, false)))].toSorted().join(', ') || 'absent',
    details: { user, host: account.host, database },
    removal: [user, { host, database }],
    queries: grantQueries(account, database),
    plan: (server) => planGrant({ account, database, privileges, steps }, server),
    writes: [grantsPart(database), grantsPart(database, user)],

    // The server still shows the privileges that an earlier resource revokes.
    markUncertain(changes, earlier) {
      const cause = earlier.findLast((other) => other.id === userId && other.kind.startsWith('mysqlUser'));
      if (cause === undefined) return [];

      const mayBeDone = (path: string): boolean =>
        cause.kind === 'mysqlUserAbsent' || (database === '*' && path.startsWith('revoke '));
      const dependsOn = `${cause.kind} ${userId}`;
      return changes.map((change) => (mayBeDone(change.path) ? { dependsOn, ...change } : change));
    },
  });
}

defineServerSubject('mysqlGrant', {
  removeAfter: [],
  select: ({ user = '', host, database = '' }) => recordedGrantQuery(toAccount(user, host), database),
});
