import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { compareVersions, readMigrations, versionOf } from '../../../applications/database-data/migration-files.ts';
import { mysqlDump } from '../../../entries/mysql.ts';
import { postgresDump, postgresMigrations, postgresRestore } from '../../../entries/postgres.ts';
import { writeFiles } from '../../architecture/faults/case.ts';
import { assertProperty } from '../../fuzz/property.ts';
import { tempDir } from '../../support/resource-harness.ts';

const from = join(import.meta.dirname, 'sample');

async function read(files: Readonly<Record<string, string>>) {
  const folder = await tempDir();
  writeFiles(folder, files);
  return readMigrations('demo', folder);
}

test('migrations are ordered by their numbers, and other files are ignored', async () => {
  const names = ['1-2fa', 'V1.2__index', '002_b', '10-c', '2027-01-09-d', '2027-01-10-e'];
  const others = { 'README.md': 'text', '.#1-a.sql': 'text' };
  const migrations = await read({ ...Object.fromEntries(names.map((name) => [`${name}.sql`, 'DO 1'])), ...others });
  expect(migrations.map(({ name }) => name)).toEqual(names);
  expect(migrations.map(({ version }) => version)).toEqual(['1', '1.2', '2', '10', '2027.1.9', '2027.1.10']);
});

test('a version ignores leading zeros and the description, and compares as its numbers do', async () => {
  const numbers = fc.array(fc.bigInt({ min: 0n, max: 10n ** 20n }), { minLength: 1, maxLength: 3 });
  const key = (parts: readonly bigint[]) => parts.map((part) => String(part).padStart(22, '0')).join('_');
  await assertProperty([numbers, numbers, fc.stringMatching(/^[a-z][\w.-]*$/)], (a, b, text) => {
    expect(versionOf(`${key(a)}-${text}`)).toBe(a.join('.'));
    expect(compareVersions(a.join('.'), b.join('.')) < 0).toBe(key(a) < key(b));
  });
});

test.each([
  [{ 'README.md': 'text' }, 'has no .sql file'],
  [{ 'products.sql': 'DO 1' }, '"products.sql" is not the name of a migration'],
  [{ '1-a/up.sql': 'DO 1' }, '"1-a/up.sql" is not the name of a migration'],
  [{ '1-a.up.sql': 'DO 1', '01-a.down.sql': 'DO 1' }, 'have the same number, 1'],
  [{ '1-a.sql': '\n' }, '1-a.sql is empty'],
  [{ '1-a.sql': 'D\0O\0' }, 'is not text in UTF-8'],
  [{ '1-a.sql': '-- konverge: no-transaction\nDO 1' }, 'has the unknown line'],
])('the files %j are refused', async (files, message) => {
  await expect(read(files)).rejects.toThrow(message);
});

test.each([
  [() => postgresMigrations('shop', { from, baseline: '002' }), "the baseline '002' is not one of the migrations"],
  [() => postgresRestore('shop', {}), 'set either from or path'],
  [() => postgresRestore('shop', { from: import.meta.filename, path: '/a' }), 'set either from or path'],
  [() => postgresRestore('shop', { path: 'shop.dump' }), 'set either from or path'],
  [() => postgresDump('shop', { directory: 'dumps' }), 'is not an absolute path'],
  [() => mysqlDump('shop', { directory: '/dumps', keep: 0 }), 'keep is 0'],
])('bad option %#', (create, message) => {
  expect(create).toThrow(message);
});

test('each database and server has a timer of its own', () => {
  const directory = '/dumps';
  const timers = [
    postgresDump('shop', { directory }),
    postgresDump('shop', { directory, port: 5433 }),
    postgresDump('a b', { directory }),
    postgresDump('a/b', { directory }),
    mysqlDump('shop', { directory }),
  ].map((resources) => resources.at(-1)?.id);
  expect(timers.slice(0, 2)).toEqual(['dump-postgres-shop', 'dump-postgres-shop-5433']);
  expect(new Set(timers).size).toBe(5);
});
