// Reads the accounts that have a user's name or are anonymous, and marks those that konverge has created.

import { z } from '../../lib/index.ts';
import { type Account, equals, fromHex, text } from './names.ts';
import type { Method } from './password.ts';
import { byFlavor, type Server } from './server.ts';

/**
 * Only an account that konverge has created has a mark. It says whether a `mysqlGrant` determines its global privileges,
 * which `mysqlUser` cannot know otherwise: that grant may be in another playbook.
 */
export type Mark = 'none' | 'declared';

const markKey = 'konverge_global_privileges';

export interface StoredAccount {
  /** Whether it is the account that the query was made for. */
  readonly isOwn: boolean;
  /** Whether konverge logs in as this account. */
  readonly isCurrent: boolean;
  readonly name: string;
  readonly host: string;
  readonly methods: readonly Method[];
  readonly hasSecondPassword: boolean;
  readonly isLocked: boolean;
  readonly isExpired: boolean;
  readonly mark: Mark | undefined;
}

/** MySQL's columns, in the form of MariaDB's `mysql.global_priv.Priv`. The hash is binary, so it is given in hex. */
const mysqlJson = `JSON_OBJECT('plugin', plugin, 'authentication_string', HEX(authentication_string),
'account_locked', account_locked = 'Y', 'password_last_changed', IF(password_expired = 'Y', 0, 1),
'second_password', JSON_CONTAINS_PATH(User_attributes, 'one', '$.additional_password'),
'${markKey}', JSON_EXTRACT(User_attributes, '$.metadata.${markKey}'))`;

export function accountsQuery({ name, where }: Account): string {
  const isCurrent = equals('CURRENT_USER()', "CONCAT(User, '@', Host)");
  const source = byFlavor('HEX(Priv) FROM mysql.global_priv', `HEX(${mysqlJson}) FROM mysql.user`);
  return `SELECT ${where}, ${isCurrent}, HEX(User), HEX(Host), ${source} WHERE User = '' OR ${equals('User', text(name))}`;
}

const flag = z.unknown().optional().transform(Boolean);
const methodSchema = z.object({ plugin: z.string().optional(), authentication_string: z.string().optional() });
const privSchema = methodSchema.extend({
  auth_or: z.array(methodSchema).default([{}]),
  is_role: flag,
  account_locked: flag,
  second_password: flag,
  password_last_changed: z.number().optional(),
  [markKey]: z.enum(['none', 'declared']).optional().catch(undefined),
});

/** Parses the result of `accountsQuery`, which must have the name `accounts`. */
export function listAccounts(server: Server): readonly StoredAccount[] {
  return server.rows('accounts').flatMap(([isOwn, isCurrent, name, host, json]) => {
    const priv = privSchema.parse(JSON.parse(fromHex(json)));
    if (priv.is_role) return [];

    // An empty entry of `auth_or` stands for the method at the top level.
    const methods = priv.auth_or
      .map((entry) => (entry.plugin === undefined ? priv : entry))
      .map(({ plugin = '', authentication_string = '' }) => ({
        plugin,
        stored: Buffer.from(authentication_string, server.isMariadb ? 'utf8' : 'hex'),
      }));
    return {
      isOwn: isOwn === '1',
      isCurrent: isCurrent === '1',
      name: fromHex(name),
      host: fromHex(host),
      methods,
      hasSecondPassword: priv.second_password,
      isLocked: priv.account_locked,
      isExpired: priv.password_last_changed === 0,
      mark: priv[markKey],
    };
  });
}

/** MariaDB has no attributes of users, but keeps the keys that it does not know. Both servers drop the mark with the account. */
export const setMark = ({ sql, where }: Account, mark: Mark, { isMariadb }: Server): string =>
  isMariadb
    ? `UPDATE mysql.global_priv SET Priv = JSON_SET(Priv, '$.${markKey}', '${mark}') WHERE ${where}`
    : `ALTER USER ${sql} ATTRIBUTE '${JSON.stringify({ [markKey]: mark })}'`;

/** Has a row if the login can create users on MariaDB, but cannot mark them. */
export const cannotMarkQuery = `SELECT 1, 1 FROM mysql.user
WHERE ${byFlavor(equals('Update_priv', "'N'"), 'FALSE')} AND ${equals('CURRENT_USER()', "CONCAT(User, '@', Host)")}`;
