// Reads a directory of SQL migrations on the controller.

import { isUtf8 } from 'node:buffer';
import { hash } from 'node:crypto';
import { badInput, localTree } from '../../lib/index.ts';

export interface Migration {
  /** The numbers at the start of the name, without leading zeros, such as `1.2`. It identifies the migration. */
  readonly version: string;
  /** The name of the file, without `.sql`. */
  readonly name: string;
  /** It ends with one line break. */
  readonly sql: string;
  readonly checksum: string;
  readonly isTransactional: boolean;
}

export const noTransaction = '-- konverge: no transaction';

/** Returns the version of `001-products`, `2027-01-09_prices` or `V1.2__index`. */
export function versionOf(name: string): string | undefined {
  const numbers = /^[Vv]?(\d+(?:[._-]\d+(?![\dA-Za-z]))*)[\w.+-]*$/.exec(name)?.[1];
  return numbers?.split(/\D/).map(BigInt).join('.');
}

export function compareVersions(a: string, b: string): number {
  const [left, right] = [a.split('.'), b.split('.')];
  for (const [i, number] of left.entries()) {
    const other = right[i];
    if (other === undefined) return 1;
    if (number !== other) return number.length - other.length || (number < other ? -1 : 1);
  }
  return left.length - right.length;
}

/** Returns the migrations in their order. @throws BadInput */
export function readMigrations(title: string, from: string | URL): readonly Migration[] {
  if (typeof from !== 'string' && !(from instanceof URL))
    throw badInput(`${title}: from is not a path`, { fix: "name a directory of SQL files, as in from: 'migrations'" });

  const { entries } = localTree(title, from, { isExcluded: (path) => /(^|\/)\./.test(path), followLinks: true });
  const migrations = entries
    .filter((entry) => entry.type === 'file')
    .filter(({ path }) => /\.sql$/i.test(path))
    .map(({ path, file }) => toMigration(title, path, file.read()))
    .toSorted((a, b) => compareVersions(a.version, b.version));
  if (migrations.length === 0)
    throw badInput(`${title}: ${String(from)} has no .sql file`, { fix: 'add one such as 001-products.sql' });

  for (const [version, same] of Map.groupBy(migrations, (migration) => migration.version)) {
    if (same.length === 1) continue;
    throw badInput(`${title}: ${same.map(({ name }) => name).join(' and ')} have the same number, ${version}`, {
      fix: 'give the one that no database has yet a higher number; keep files that undo a migration in another directory',
    });
  }
  return migrations;
}

function toMigration(title: string, path: string, bytes: Buffer): Migration {
  const name = path.slice(0, -'.sql'.length);
  const version = versionOf(name);
  if (version === undefined || name.length > 190) {
    throw badInput(`${title}: ${JSON.stringify(path)} is not the name of a migration`, {
      fix: 'start it with a number, as in 001-products.sql, and use at most 190 letters, digits and . _ + -, without a subdirectory',
    });
  }
  if (!isUtf8(bytes) || bytes.includes(0))
    throw badInput(`${title}: ${path} is not text in UTF-8`, { fix: 'save it as UTF-8, without NUL' });

  // The checksum must not depend on the editor, or on how Git has checked the file out.
  const text = bytes.toString().replace(/^\uFEFF/, '');
  const sql = `${text.replaceAll('\r\n', '\n').trimEnd()}\n`;
  if (sql === '\n') throw badInput(`${title}: ${path} is empty`, { fix: 'write its SQL, or remove it' });

  const directives = sql.match(/^-- *konverge:.*/gim)?.map((line) => line.trimEnd()) ?? [];
  const unknown = directives.find((line) => line !== noTransaction);
  if (unknown !== undefined)
    throw badInput(`${title}: ${path} has the unknown line "${unknown}"`, { fix: `write "${noTransaction}"` });

  return { version, name, sql, checksum: hash('sha256', sql), isTransactional: directives.length === 0 };
}
