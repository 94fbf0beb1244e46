// The grants that apply to a database. Of those on databases and patterns, the server uses only the first that matches a
// client. The anonymous user's match every name.

import { covers } from './hosts.ts';
import { type Account, equals, fromHex, storedName } from './names.ts';
import { isGrantee, normalize } from './privileges.ts';
import { byFlavor, type Server } from './server.ts';

/** The privileges of one account on a database or a pattern. */
export interface DatabaseGrant {
  readonly user: string;
  readonly host: string;
  readonly pattern: string;
  readonly privileges: readonly string[];
}

/** With MySQL's `partial_revokes`, a grant has no wildcards. */
export const hasPartialRevokes = byFlavor('0', '@@partial_revokes');

export function matchingQuery(database: string): string {
  const matches = `CAST(${storedName(database)} AS BINARY) LIKE CAST(TABLE_SCHEMA AS BINARY)`;
  return `SELECT HEX(GRANTEE), HEX(TABLE_SCHEMA), PRIVILEGE_TYPE FROM information_schema.SCHEMA_PRIVILEGES
WHERE PRIVILEGE_TYPE <> 'USAGE' AND IF(${hasPartialRevokes}, ${equals('TABLE_SCHEMA', storedName(database))}, ${matches})`;
}

/** Parses the result of `matchingQuery`, which must have the name `matching`. */
export function listMatching(server: Server): readonly DatabaseGrant[] {
  const groups = Map.groupBy(server.rows('matching'), ([grantee, pattern]) => `${grantee} ${pattern}`);
  return [...groups.keys()].toSorted().map((key) => {
    const [grantee, pattern] = key.split(' ');
    const [, user = '', host = ''] = /^'(.*)'@'(.*)'$/s.exec(fromHex(grantee)) ?? [];
    const privileges = (groups.get(key) ?? []).map((row) => normalize(row[2] ?? '', server.isMariadb));
    return { user, host, pattern: fromHex(pattern), privileges };
  });
}

/** MariaDB adds the privileges of the role PUBLIC to those of every account. */
export const isPublic = ({ user, host }: DatabaseGrant): boolean => user === 'PUBLIC' && host === '';

/** Whether the account gets these privileges while it has no grant of its own on the database. */
export const isFallback = ({ user, host }: DatabaseGrant, account: Account): boolean =>
  (user === account.name || user === '') && covers(host, account.host);

export function describeGrant(grant: DatabaseGrant): string {
  const { user, host, pattern } = grant;
  return `the grant on ${pattern} to ${isPublic(grant) ? user : `${user || "''"}@${host}`}`;
}

/** Selects the name and the privilege of each grant of the account on a table, a column or a routine of the database. */
export function objectsQuery(account: Account, database: string): string {
  const inView = (view: string): string => `SELECT HEX(TABLE_NAME), PRIVILEGE_TYPE FROM information_schema.${view}
WHERE ${isGrantee(account)} AND ${equals('TABLE_SCHEMA', storedName(database))} AND PRIVILEGE_TYPE <> 'USAGE'`;
  const routines = `SELECT HEX(Routine_name), 'EXECUTE' FROM mysql.procs_priv
WHERE ${account.where} AND ${equals('Db', storedName(database))} AND FIND_IN_SET('Execute', Proc_priv)`;

  return [inView('TABLE_PRIVILEGES'), inView('COLUMN_PRIVILEGES'), routines].join(';\n');
}
