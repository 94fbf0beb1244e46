// Names in SQL. None of these forms depends on the server's sql_mode.

import { badInput, checkHostData } from '../../lib/index.ts';
import type { MysqlServerOptions } from './server.ts';

export const identifier = (name: string): string => `\`${name.replaceAll('`', '``')}\``;

/** A condition that compares bytes, because the server's collations ignore case and accents. */
export const equals = (column: string, value: string): string => `CAST(${column} AS BINARY) = CAST(${value} AS BINARY)`;

export const text = (value: string): string => `_utf8mb4 X'${Buffer.from(value).toString('hex')}'`;

/** The client prints any other column with escapes of its own, so a query selects a name with `HEX`. */
export const fromHex = (column = ''): string => Buffer.from(column, 'hex').toString();

/** The name of a database as the server stores it. */
export const storedName = (name: string): string =>
  `IF(@@lower_case_table_names = 1, LOWER(${text(name)}), ${text(name)})`;

/** @throws BadInput for a name that the server would reject or change */
export function checkName(what: string, name: string, maxLength = 64): void {
  const isValid = typeof name === 'string' && name.length <= maxLength && /^[^\0\ud800-\udfff]+(?<!\s)$/.test(name);
  if (isValid) return checkHostData(`the name of a MySQL ${what}`, name);

  throw badInput(`${JSON.stringify(name)} is not a valid name for a MySQL ${what}`, {
    fix: `use 1 to ${maxLength} characters from U+0001 to U+FFFF, and no white space at the end`,
  });
}

export interface MysqlAccountOptions extends MysqlServerOptions {
  /** Where the user connects from: a name, an address, an address with a netmask, or a pattern such as `10.0.%`. Default: `localhost`. */
  readonly host?: string;
}

/** A user name and a host, which together identify an account. */
export interface Account {
  readonly name: string;
  readonly host: string;
  readonly id: string;
  readonly sql: string;
  /** Selects the account's row in the schema `mysql`. */
  readonly where: string;
}

/** The empty name is that of the anonymous user. @throws BadInput */
export function toAccount(name: string, givenHost = 'localhost', { mayBeAnonymous = false } = {}): Account {
  if (!(mayBeAnonymous && name === '')) checkName('user', name, 128);
  if (typeof givenHost !== 'string' || !/^[\w.:%/-]{1,255}$/.test(givenHost)) {
    throw badInput(`${JSON.stringify(givenHost)} is not a valid host for the MySQL user ${name}`, {
      fix: "use a host name, an address, or a pattern such as '10.0.%' or '%'",
    });
  }
  checkHostData('the host of a MySQL user', givenHost);

  const host = givenHost.toLowerCase();
  return {
    name,
    host,
    id: `${name}@${host}`,
    sql: `${identifier(name)}@${identifier(host)}`,
    where: `${equals('User', text(name))} AND ${equals('Host', text(host))}`,
  };
}
