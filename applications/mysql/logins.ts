// What keeps a client from logging in to an account that has the declared password.

import { type Fault, fault } from '../../lib/index.ts';
import type { StoredAccount } from './accounts.ts';
import { admitsLoopback, covers, findMismatch, hasWildcards, type Network } from './hosts.ts';
import type { Account } from './names.ts';

export interface LoginView {
  readonly account: Account;
  /** All accounts with its name, and the anonymous ones. */
  readonly accounts: readonly StoredAccount[];
  readonly network: Network;
  readonly variables: ReadonlyMap<string, string>;
  readonly hasPassword: (other: StoredAccount) => boolean;
  /** Returns the id of the resource for another account of this server. */
  readonly idOf: (other: StoredAccount) => string;
}

export const listLoginFaults = (view: LoginView): readonly Fault[] => [
  ...findLock(view),
  ...findClosedPort(view),
  ...listHidingAccounts(view).map((other) => describeHiding(view, other)),
];

function findLock({ account: { id }, accounts }: LoginView): readonly Fault[] {
  const own = accounts.find(({ isOwn }) => isOwn);
  if (own === undefined || !(own.isLocked || own.isExpired)) return [];

  return [
    fault('mysql-login-blocked', {
      message: own.isLocked ? `the account ${id} is locked` : `the password of ${id} has expired`,
      fix: own.isLocked ? 'unlock it with ALTER USER … ACCOUNT UNLOCK' : 'declare a new password',
    }),
  ];
}

function findClosedPort({ account: { id, host }, variables }: LoginView): readonly Fault[] {
  const addresses = variables.get('bind_address') ?? '';
  const isLocal = addresses.split(',').every((address) => /^(127\.[\d.]+|::1|localhost)$/.test(address));
  const hasNoPort = variables.get('skip_networking') === 'ON';
  if (admitsLoopback(host) || !(isLocal || hasNoPort)) return [];

  return [
    fault('mysql-login-blocked', {
      message: `${id} cannot connect, because the server ${hasNoPort ? 'has skip_networking' : `listens only on ${addresses}`}`,
      fix: `set ${hasNoPort ? 'skip_networking to false' : 'bind_address'}, for example in the settings of the role mariadb`,
    }),
  ];
}

/** The server takes the account with the most specific host, and prefers a named user only among equal hosts. */
function listHidingAccounts({
  account: { host },
  accounts,
  network,
  hasPassword,
}: LoginView): readonly StoredAccount[] {
  if (!hasWildcards(host)) return [];

  const named = accounts.filter(({ name }) => name !== '');
  const isNarrower = ({ host: other }: StoredAccount): boolean =>
    other !== host &&
    findMismatch(other, network) === undefined &&
    (covers(host, other) || (other === 'localhost' && network.resolvesNames && covers(host, '127.0.0.1')));
  // A login through the socket is the system's, as for root. An account with a mark is declared, or reported as a leftover.
  const isDeliberate = (other: StoredAccount): boolean =>
    other.name === ''
      ? named.some((each) => each.host === other.host)
      : other.mark !== undefined ||
        other.methods.some(({ plugin }) => plugin.endsWith('_socket')) ||
        hasPassword(other);

  return accounts.filter((other) => isNarrower(other) && !isDeliberate(other));
}

function describeHiding({ account, idOf }: LoginView, other: StoredAccount): Fault {
  const isAnonymous = other.name === '';
  const winner = isAnonymous ? `the anonymous account ''@${other.host}` : `${other.name}@${other.host}`;

  return fault('mysql-login-blocked', {
    message: `for a login of ${account.id} from ${other.host}, the server takes ${winner}`,
    fix: isAnonymous ? "add mysqlUserAbsent('')" : 'declare that account too, or remove it with mysqlUserAbsent',
    isIntended: (declared) => !isAnonymous && declared.has(`mysqlUser ${idOf(other)}`),
  });
}
