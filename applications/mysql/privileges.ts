// The names of privileges, which differ between the servers and their versions.

import { type Account, equals, identifier, storedName, text } from './names.ts';
import type { Server } from './server.ts';

export const grantOption = 'GRANT OPTION';

// SHOW PRIVILEGES has a column for the level, but it says "Server Admin" for EVENT.
const onTables = /^(ALTER|(CREATE|SHOW) VIEW|DELETE( HISTORY)?|INDEX|INSERT|REFERENCES|SELECT|TRIGGER|UPDATE)$/;
const onDatabases = /^((ALTER|CREATE|SHOW CREATE) ROUTINE|CREATE( TEMPORARY TABLES)?|DROP|EVENT|EXECUTE|LOCK TABLES)$/;

/** Returns the name under which the server reports a privilege. */
export function normalize(privilege: string, isMariadb: boolean): string {
  const name = privilege.toUpperCase().replace(/^ALL PRIVILEGES$/, 'ALL');
  return isMariadb ? name.replace('REPLICATION CLIENT', 'BINLOG MONITOR').replace(/\bREPLICA\b/, 'SLAVE') : name;
}

/** Returns what `ALL` means on a database, or on the whole server for `*`. */
export function expandAll(server: Server, database: string): readonly string[] {
  const names = server.rows('known').map(([name = '']) => normalize(name, server.isMariadb));
  return database === '*'
    ? names.filter((name) => ![grantOption, 'PROXY', 'USAGE'].includes(name))
    : names.filter((name) => onTables.test(name) || onDatabases.test(name));
}

/** Lists the privileges for a message, with `ALL` if they include `all`. */
export const abbreviate = (some: readonly string[], all: readonly string[]): string =>
  (all.every((name) => some.includes(name)) ? ['ALL', ...some.filter((name) => !all.includes(name))] : some).join(', ');

export const isGrantee = ({ name, host }: Account): string => equals('GRANTEE', text(`'${name}'@'${host}'`));

/** Selects the account's grant on exactly this pattern, or on the whole server for `*`. */
export function heldQuery(account: Account, pattern: string): string {
  const select = (view: string): string =>
    `SELECT PRIVILEGE_TYPE, IS_GRANTABLE FROM information_schema.${view} WHERE ${isGrantee(account)}`;
  if (pattern === '*') return select('USER_PRIVILEGES');
  return `${select('SCHEMA_PRIVILEGES')} AND ${equals('TABLE_SCHEMA', storedName(pattern))}`;
}

/** Returns the privileges in the rows of a `heldQuery`, and GRANT OPTION if the user can pass any of them on. */
export function listHeld(server: Server, query: string): readonly string[] {
  const rows = server.rows(query);
  const names = new Set(
    rows.map(([name = '']) => normalize(name, server.isMariadb)).filter((name) => name !== 'USAGE'),
  );
  return rows.some(([, isGrantable]) => isGrantable === 'YES') ? [...names, grantOption] : [...names];
}

const on = (pattern: string): string => `ON ${pattern === '*' ? pattern : identifier(pattern)}.*`;

export function grant(some: readonly string[], pattern: string, { sql }: Account): readonly string[] {
  if (some.length === 0) return [];

  const names = some.filter((name) => name !== grantOption).join(', ') || 'USAGE';
  return [`GRANT ${names} ${on(pattern)} TO ${sql}${some.includes(grantOption) ? ' WITH GRANT OPTION' : ''}`];
}

/** MySQL keeps a dynamic privilege in effect if it is revoked after, or together with, the grant option. */
export const revoke = (some: readonly string[], pattern: string, { sql }: Account): readonly string[] =>
  [some.filter((name) => name !== grantOption), some.filter((name) => name === grantOption)]
    .filter((part) => part.length > 0)
    .map((part) => `REVOKE ${part.join(', ')} ${on(pattern)} FROM ${sql}`);
