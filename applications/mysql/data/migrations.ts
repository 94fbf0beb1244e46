import type { Resource } from '../../../lib/index.ts';
import type { Migration } from '../../database-data/migration-files.ts';
import { type MigrationsOptions, migrationsResource } from '../../database-data/migrations.ts';
import { identifier } from '../names.ts';
import type { MysqlServerOptions } from '../server.ts';
import { clientIn, databaseOf, fromTables, tables, takeLock } from './contents.ts';

export interface MysqlMigrationsOptions extends MigrationsOptions, MysqlServerOptions {}

const columns = [
  'version VARCHAR(190) PRIMARY KEY',
  'name VARCHAR(190) NOT NULL',
  'checksum CHAR(64) NOT NULL',
  'started_at DATETIME(6) NOT NULL',
  'finished_at DATETIME(6)',
];

const now = 'UTC_TIMESTAMP(6)';

/** None of the three texts can have a quote or a backslash. */
const toRow = ({ version, name, checksum }: Migration, finishedAt: string): string =>
  `('${version}', '${name}', '${checksum}', ${now}, ${finishedAt})`;

const tableOf = (database: string): string => `${identifier(database)}.${tables.migrations}`;

const setUp = (database: string): string =>
  `${takeLock(database)}; CREATE TABLE IF NOT EXISTS ${tableOf(database)} (${columns.join(', ')}) ENGINE = InnoDB CHARACTER SET ascii`;

/** A rollback does not undo a change to a MyISAM table, so it must not undo the record either. */
function setAutocommit(database: string, { isTransactional }: Migration): string {
  const hasOtherEngine = `EXISTS (SELECT 1 ${fromTables(database)} AND ENGINE <> 'InnoDB')`;
  return `SET @konverge = ${isTransactional ? hasOtherEngine : '1'}; SET autocommit = @konverge`;
}

/** The migration starts in the first line if it can, so that an error has the number of the line in its file. */
function toInput(database: string, migration: Migration): string {
  const table = tableOf(database);
  const begin = `${setUp(database)}; ${setAutocommit(database, migration)}; INSERT INTO ${table} VALUES ${toRow(migration, 'NULL')};`;
  const delimiter = [...migration.sql.matchAll(/^\s*delimiter[ \t]+(\S+)/gim)].at(-1)?.[1];
  const end = delimiter === undefined ? ';' : `${delimiter}\nDELIMITER ;`;

  return `${begin}${delimiter === undefined ? ' ' : '\n'}${migration.sql}${end}
SET NAMES utf8mb4;
INSERT INTO ${table} VALUES ${toRow(migration, now)} ON DUPLICATE KEY UPDATE finished_at = ${now};
COMMIT;\n`;
}

/**
 * Applies the SQL files of a directory that the database does not have yet, in the order of their numbers, and records
 * them in its table `konverge_migrations`. One that fails after an implicit commit is never repeated by itself.
 * @throws BadInput for an invalid name, directory or baseline
 * @example
 * ```ts
 * await ensure(mysqlMigrations('shop', { from: 'migrations' }));
 * ```
 */
export function mysqlMigrations(database: string, options: MysqlMigrationsOptions): Resource<unknown> {
  const target = databaseOf(database, options);
  const client = clientIn(database, options);

  return migrationsResource(
    target,
    {
      table: tableOf(database),
      record(host, migrations) {
        const rows = migrations.map((migration) => toRow(migration, now));
        const stdin = `${setUp(database)}; START TRANSACTION;\nINSERT IGNORE INTO ${tableOf(database)} VALUES ${rows.join(', ')}; COMMIT;\n`;
        return host.run(client, { stdin, what: 'record the baseline' });
      },
      prepare: (migration) => ({ client, input: toInput(database, migration) }),
    },
    options,
  );
}
