// Asks and changes a server through psql, over its socket, as the system user postgres.

import { type Script, scaledTimeout, sh } from '../../lib/index.ts';
import { type Address, onServer } from './servers.ts';
import { literal } from './sql.ts';

/**
 * They override what the owner of a database has set with ALTER DATABASE. With the default `search_path`, a function of
 * that owner could run with the rights of a superuser.
 */
const sessionSettings = [
  'search_path=pg_catalog,pg_temp',
  'role=none',
  'default_transaction_read_only=off',
  'statement_timeout=0',
  'lock_timeout=60s',
  'client_min_messages=warning',
];

/** Returns a command that runs the SQL on its standard input, and ends at the first error. */
export function psql(address: Address): Script {
  const variables = Object.entries({
    PGOPTIONS: sessionSettings.map((setting) => `-c ${setting}`).join(' '),
    // No conversion: users belong to all databases, and a login sends the same bytes whatever the database's encoding.
    PGCLIENTENCODING: 'SQL_ASCII',
  }).map(([name, value]) => `${name}=${value}`);

  const client = sh`psql -X -qAtw -v ON_ERROR_STOP=1 -U postgres -d postgres`;
  return onServer(address, sh`runuser -u postgres -- env ${variables} ${client}`);
}

/** Returns a command that prints the result of read-only SQL, or else an error. */
export const query = (address: Address, sql: string): Script =>
  sh`printf '%s\n' ${sql} | timeout ${scaledTimeout(30)} ${psql(address)} 2>&1`;

/** Returns psql's input that runs the SQL in this database, if that exists. It stays connected to it. */
export function inDatabase(name: string, sql: string): string {
  // A bare name with `=` or `://` would be read as a connection string.
  const target = `dbname='${name.replaceAll(/['\\]/g, String.raw`\$&`)}'`;

  return String.raw`SELECT ${literal(target)} AS target, EXISTS (SELECT FROM pg_database WHERE datname = ${literal(name)}) AS found,
  current_database() <> ${literal(name)} AS elsewhere \gset
\if :found
\if :elsewhere
\connect -reuse-previous=on :"target"
\endif
${sql}
\endif`;
}
