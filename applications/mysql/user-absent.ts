import { type Fault, fault, type Resource } from '../../lib/index.ts';
import { accountsQuery, listAccounts, type StoredAccount } from './accounts.ts';
import { covers } from './hosts.ts';
import { type Account, fromHex, identifier, type MysqlAccountOptions, toAccount } from './names.ts';
import { noChanges, onServer, ownLoginProblem, serverResource } from './resource.ts';
import { isGrantOf } from './subjects.ts';

const kind = 'mysqlUserAbsent';

/**
 * Drops an account with its grants. Its databases stay. The name `''` without `host` drops every anonymous account.
 * @example
 * ```ts
 * await ensure(mysqlUserAbsent('shop', { host: '%' }));
 * ```
 */
export function mysqlUserAbsent(name: string, options: MysqlAccountOptions = {}): Resource<unknown> {
  if (name === '' && options.host === undefined) return anonymousUsersAbsent(options);

  const account = toAccount(name, options.host, { mayBeAnonymous: true });
  const id = onServer(account.id, options);

  return serverResource({
    kind,
    id,
    options,
    excludes: (subject) => isGrantOf(subject, id),
    queries: { accounts: accountsQuery(account) },
    plan(server) {
      const accounts = listAccounts(server);
      const own = accounts.find(({ isOwn }) => isOwn);
      const faults = options.host === undefined ? listRemaining(account, accounts, options) : [];
      if (own === undefined) return { ...noChanges, faults };

      return {
        changes: [{ path: 'drop user' }],
        statements: () => [`DROP USER IF EXISTS ${account.sql}`],
        problem: own.isCurrent ? ownLoginProblem(account.id) : undefined,
        faults,
      };
    },
  });
}

/** An account with a mark is declared, or reported as a leftover. */
function listRemaining(
  account: Account,
  accounts: readonly StoredAccount[],
  options: MysqlAccountOptions,
): readonly Fault[] {
  return accounts
    .filter(({ isOwn, name, host, mark }) => !isOwn && name !== '' && mark === undefined && covers(host, account.host))
    .map(({ name, host }) =>
      fault('mysql-login-remains', {
        message: `${name} can still log in from ${account.host}, as ${name}@${host}`,
        fix: `set host to '${host}', or to '${account.host}' if that account is to stay`,
        isIntended: (declared) => declared.has(`mysqlUser ${onServer(`${name}@${host}`, options)}`),
      }),
    );
}

/** An anonymous grant applies to every user, and can exist without its account. DROP USER deletes it all the same. */
function anonymousUsersAbsent(options: MysqlAccountOptions): Resource<unknown> {
  const select = (table: string): string => `SELECT HEX(Host), 1 FROM mysql.${table} WHERE User = ''`;

  return serverResource({
    kind,
    id: onServer('anonymous users', options),
    options,
    queries: { hosts: `${select('user')} UNION ${select('db')} ORDER BY 1` },
    plan(server) {
      const hosts = server.rows('hosts').map(([host]) => fromHex(host));
      return {
        changes: hosts.map((host) => ({ path: `drop ''@${host}` })),
        statements: () => hosts.map((host) => `DROP USER IF EXISTS ''@${identifier(host)}`),
      };
    },
  });
}
