// The hashes that the servers store. A password itself would reach their logs and the binary log.

import { createHash, pbkdf2Sync, randomBytes } from 'node:crypto';
import { shaCrypt } from '../../lib/index.ts';

export interface PasswordScheme {
  readonly plugin: string;
  hash(password: string): string;
  /** Whether the password logs in with this hash. */
  matches(password: string, stored: Buffer): boolean;
}

const sha1 = (data: Buffer | string): Buffer => createHash('sha1').update(data).digest();
const nativeHash = (password: string): string => `*${sha1(sha1(password)).toString('hex').toUpperCase()}`;

/** MariaDB's default, and the only scheme that all of its clients have. */
export const nativePassword: PasswordScheme = {
  plugin: 'mysql_native_password',
  hash: nativeHash,
  matches: (password, stored) => stored.toString().toUpperCase() === nativeHash(password),
};

const digestOf = (format: string, password: string, salt: Buffer, rounds: number): string =>
  format === 'B'
    ? pbkdf2Sync(password, salt, rounds, 64, 'sha512').toString('base64')
    : shaCrypt('sha256', password, salt, rounds);

/**
 * MySQL's default, as the server's variables configure it. A hash is `$A$` for SHA-256 crypt or `$B$` for PBKDF2, the
 * thousands of rounds in hex, `$`, 20 bytes of salt and the digest.
 */
export function cachingSha2Password(variables: ReadonlyMap<string, string>): PasswordScheme {
  const setting = (name: string): string | undefined => variables.get(`caching_sha2_password_${name}`);
  const ownFormat = setting('storage_format') === 'PBKDF2_SHA512' ? 'B' : 'A';
  const ownThousands = Math.floor(Number(setting('digest_rounds') ?? 5000) / 1000);

  return {
    plugin: 'caching_sha2_password',
    hash(password) {
      const salt = randomBytes(15).toString('base64');
      const count = ownThousands.toString(16).toUpperCase().padStart(3, '0');
      return `$${ownFormat}$${count}$${salt}${digestOf(ownFormat, password, Buffer.from(salt), 1000 * ownThousands)}`;
    },
    matches(password, stored) {
      const parts = /^\$([AB])\$(?!000)([\dA-F]{3})\$(.{20})(.+)$/s.exec(stored.toString('latin1'));
      if (parts === null) return false;

      const [, format = '', thousands = '', salt = '', digest] = parts;
      // The user would have to change the password after the login.
      if (format !== ownFormat && setting('enforce_storage_format') === 'ON') return false;
      return digestOf(format, password, Buffer.from(salt, 'latin1'), 1000 * Number.parseInt(thousands, 16)) === digest;
    },
  };
}

/** A way to log in. */
export interface Method {
  readonly plugin: string;
  readonly stored: Buffer;
}

export const formatMethod = ({ plugin, stored }: Method): string =>
  stored.length === 0 ? plugin : `${plugin} AS '${stored.toString().replaceAll(/['\\]/g, '$&$&')}'`;
