import {
  badInput,
  checkHostData,
  type Diagnostic,
  type Fault,
  fault,
  isSecret,
  type Resource,
  reveal,
  type Secret,
} from '../../lib/index.ts';
import { accountsQuery, cannotMarkQuery, listAccounts, type StoredAccount, setMark } from './accounts.ts';
import { findMismatch, type Network } from './hosts.ts';
import { listLoginFaults } from './logins.ts';
import { type Account, type MysqlAccountOptions, toAccount } from './names.ts';
import { cachingSha2Password, formatMethod, type Method, nativePassword, type PasswordScheme } from './password.ts';
import { abbreviate, expandAll, heldQuery, listHeld, revoke } from './privileges.ts';
import { noChanges, onServer, ownLoginProblem, type Plan, serverResource } from './resource.ts';
import type { Server } from './server.ts';
import { defineServerSubject } from './subjects.ts';

export interface MysqlUserOptions extends MysqlAccountOptions {
  /** It is hashed on the controller, and only the hash reaches the host. */
  readonly password: Secret<string>;
}

/**
 * Manages an account of MariaDB or MySQL that logs in with a password.
 * @example
 * ```ts
 * await ensure(mysqlUser('shop', { password: secret('example'), host: '10.0.%' }));
 * ```
 */
export function mysqlUser(name: string, options: MysqlUserOptions): Resource<unknown> {
  const account = toAccount(name, options.host);
  checkPassword(account, options.password);

  // Accounts of one name can hide each other.
  const parts = [`user ${name}`];
  return serverResource({
    kind: 'mysqlUser',
    id: onServer(account.id, options),
    options,
    details: { user: name, host: account.host },
    removal: [name, { host: options.host }],
    queries: {
      accounts: accountsQuery(account),
      variables: variablesQuery,
      cannotMark: cannotMarkQuery,
      known: 'SHOW PRIVILEGES',
      global: heldQuery(account, '*'),
    },
    plan: (server) => ({ ...planUser(account, options, server), reads: parts }),
    writes: parts,
  });
}

defineServerSubject('mysqlUser', {
  removeAfter: ['mysqlDatabase'],
  select: ({ user = '', host }) => `SELECT 1, 1 FROM mysql.user WHERE ${toAccount(user, host).where}`,
});

const variablesQuery = `SHOW GLOBAL VARIABLES
WHERE Variable_name IN ('bind_address', 'skip_name_resolve', 'skip_networking') OR Variable_name LIKE 'caching_sha2_password%'`;

/** MySQL rejects the login with a longer one. */
const maxPasswordBytes = 256;

function checkPassword({ id }: Account, password: Secret<string>): void {
  const value: unknown = isSecret(password) ? reveal(password) : undefined;
  if (typeof value === 'string' && /^[^\0]+$/.test(value) && Buffer.byteLength(value) <= maxPasswordBytes)
    return checkHostData(`the password of ${id}`, value);

  throw badInput(`the password of ${id} must be a Secret of 1 to ${maxPasswordBytes} bytes, without NUL`, {
    fix: 'declare the var with secretString()',
  });
}

/** The declared password, and how the server stores it. */
interface Login {
  readonly password: string;
  readonly scheme: PasswordScheme;
}

function planUser(account: Account, options: MysqlUserOptions, server: Server): Plan {
  const variables = new Map(server.rows('variables').map(([name = '', value = '']) => [name, value]));
  const network = { isMariadb: server.isMariadb, resolvesNames: variables.get('skip_name_resolve') !== 'ON' };
  const scheme = server.isMariadb ? nativePassword : cachingSha2Password(variables);
  const login = { password: reveal(options.password), scheme };

  const accounts = listAccounts(server);
  const own = accounts.find(({ isOwn }) => isOwn);
  const parts =
    own === undefined
      ? [planCreation(account, login, server)]
      : [planPassword(account, own, login), planSecondPassword(account, own), planGlobal(account, own, server)];

  return {
    changes: parts.flatMap(({ changes }) => changes),
    statements: () => parts.flatMap((part) => part.statements()),
    problem: parts.find(({ problem }) => problem !== undefined)?.problem,
    refusals: findUnmatchedHost(account, network),
    faults: listLoginFaults({
      account,
      accounts,
      network,
      variables,
      hasPassword: (other) => hasPassword(other, login),
      idOf: ({ name, host }) => onServer(`${name}@${host}`, options),
    }),
  };
}

function findUnmatchedHost({ id, host }: Account, network: Network): readonly Fault[] {
  const mismatch = findMismatch(host, network);
  if (mismatch === undefined) return [];
  return [
    fault('mysql-login-blocked', { message: `no client can match ${id}: ${mismatch.message}`, fix: mismatch.fix }),
  ];
}

/** Maintenance scripts log in as root through unix_socket, so it stays. */
const isKept = ({ plugin }: Method): boolean => plugin === 'unix_socket';

function hasPassword({ methods }: StoredAccount, { password, scheme }: Login): boolean {
  const others = methods.filter((method) => !isKept(method));
  return (
    others.length > 0 &&
    others.every(({ plugin, stored }) => plugin === scheme.plugin && scheme.matches(password, stored))
  );
}

function identifiedWith({ password, scheme }: Login, kept: readonly Method[] = []): string {
  const methods = [{ plugin: scheme.plugin, stored: Buffer.from(scheme.hash(password)) }, ...kept];
  return `IDENTIFIED WITH ${methods.map(formatMethod).join(' OR ')}`;
}

function planCreation(account: Account, login: Login, server: Server): Plan {
  return {
    changes: [{ path: 'create user' }, { path: 'set password (secret)', isDetail: true }],
    statements: () => [
      `CREATE USER IF NOT EXISTS ${account.sql} ${identifiedWith(login)}`,
      ...(server.rows('cannotMark').length > 0 ? [] : [setMark(account, 'none', server)]),
    ],
    problem: findNameProblem(account, server),
  };
}

function findNameProblem({ id, name }: Account, { isMariadb }: Server): Diagnostic | undefined {
  if (isMariadb || (name.length <= 32 && !/^\s/.test(name))) return undefined;
  return {
    message: `MySQL cannot store the name ${id}`,
    fix: 'use at most 32 characters, and no white space at the start',
  };
}

function planPassword(account: Account, own: StoredAccount, login: Login): Plan {
  if (hasPassword(own, login)) return noChanges;

  const { plugin: desired } = login.scheme;
  const kept = own.methods.filter(isKept);
  const replaced = own.methods
    .filter((method) => !isKept(method) && method.plugin !== desired)
    .map(({ plugin }) => plugin);
  const socketProblem = replaced.includes('auth_socket')
    ? { message: `a password would end the logins of ${account.id} through auth_socket`, fix: 'declare another user' }
    : undefined;

  return {
    changes: [
      { path: 'set password (secret)' },
      ...(replaced.length > 0 ? [{ path: 'authentication', from: replaced.join(', '), to: desired }] : []),
    ],
    statements: () => [`ALTER USER ${account.sql} ${identifiedWith(login, kept)}`],
    problem: own.isCurrent && kept.length === 0 ? ownLoginProblem(account.id) : socketProblem,
  };
}

/** After MySQL's `RETAIN CURRENT PASSWORD`, the former password logs in too, whatever becomes of the first one. */
function planSecondPassword({ sql }: Account, { hasSecondPassword }: StoredAccount): Plan {
  if (!hasSecondPassword) return noChanges;
  return {
    changes: [{ path: 'discard second password' }],
    statements: () => [`ALTER USER ${sql} DISCARD OLD PASSWORD`],
  };
}

function planGlobal(account: Account, { mark, isCurrent }: StoredAccount, server: Server): Plan {
  const held = listHeld(server, 'global');
  if (mark !== 'none' || isCurrent || held.length === 0) return noChanges;

  return {
    changes: [{ path: `revoke ${abbreviate(held, expandAll(server, '*'))} on *` }],
    statements: () => revoke(held, '*', account),
  };
}
