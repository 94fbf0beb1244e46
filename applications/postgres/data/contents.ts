// Reads what a database has, and konverge's records in it.

import { type Script, sh, z } from '../../../lib/index.ts';
import { type Contents, type Database, noDatabase } from '../../database-data/database.ts';
import { hasFailed } from '../probe.ts';
import { psql } from '../psql.ts';
import { noChanges, type PostgresServerOptions, serverResource } from '../resource.ts';
import { addressOf } from '../servers.ts';
import { checkNames, displayName, literal } from '../sql.ts';

const lockKey = [1_802_464_886, 1] as const;

/** CREATE INDEX CONCURRENTLY waits for every older snapshot, so a session that waits for it must not keep one. */
export const takeLock = `DO $$ BEGIN
  WHILE NOT pg_try_advisory_lock(${lockKey.join(', ')}) LOOP PERFORM pg_sleep(0.2); COMMIT; END LOOP;
END $$;`;

/** The records belong to the superuser. Every user can read them, because a pg_dump of that user would otherwise fail. */
export const createRecords = (table: string, columns: string): string => `CREATE SCHEMA IF NOT EXISTS konverge;
CREATE TABLE IF NOT EXISTS konverge.${table} (${columns});
GRANT USAGE ON SCHEMA konverge TO PUBLIC;
GRANT SELECT ON konverge.${table} TO PUBLIC;`;

export const hasTables = `EXISTS (SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND nspname !~ '^(pg_|information_schema$|konverge$)'
  AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e'))`;

export const selectOwner = 'SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = current_database()';

/**
 * Selects the rows of a table that may not exist, which only query_to_xml can do within a query. A view or a cast could
 * run code of the database's owner, so it reads only a table, and only through `format`.
 */
function selectRecords(table: string, columns: readonly string[]): string {
  const fields = columns.map((column) => `format('%s', ${column})`).join(', ');
  const query = `SELECT encode(convert_to(jsonb_agg(ARRAY[${fields}])::text, 'UTF8'), 'hex') AS hex FROM ONLY konverge.${table}`;
  return `CASE WHEN EXISTS (SELECT FROM pg_class WHERE oid = to_regclass('konverge.${table}') AND relkind = 'r')
  THEN substring(query_to_xml(${literal(query)}, false, false, '')::text FROM '<hex>([0-9a-f]*)') END`;
}

const select = `SELECT ${hasTables} AS "hasTables",
  EXISTS (SELECT FROM pg_locks JOIN pg_database d ON d.oid = database WHERE datname = current_database()
    AND locktype = 'advisory' AND classid = ${lockKey[0]} AND objid = ${lockKey[1]}) AS "isLocked",
  ${selectRecords('migrations', ['version', 'name', 'checksum', 'finished_at'])} AS migrations,
  ${selectRecords('restore', ['name', 'size'])} AS restore`;

const records = z
  .string()
  .nullable()
  .transform((hex): unknown => (hex === null ? [] : JSON.parse(Buffer.from(hex, 'hex').toString())))
  .pipe(z.array(z.array(z.string())));

const contentsRow = z
  .object({ hasTables: z.boolean(), isLocked: z.boolean(), migrations: records, restore: records })
  .transform(
    ({ migrations, restore: [restore], ...rest }): Contents => ({
      ...rest,
      exists: true,
      migrations: migrations.map(([version = '', name = '', checksum = '', finishedAt]) => ({
        version,
        name,
        checksum,
        isFinished: finishedAt !== '',
      })),
      restore: restore && { name: restore[0] ?? '', size: Number(restore[1]) },
    }),
  );

/** @throws BadInput for an invalid name */
export function databaseOf(title: string, name: string, { port }: PostgresServerOptions): Database {
  checkNames(title, [name]);

  return {
    prefix: 'postgres',
    name,
    describe: (kind, listChanges) =>
      serverResource({
        kind,
        name: displayName(name),
        port,
        database: name,
        select,
        row: contentsRow,
        plan: (row) => ({ ...noChanges, changes: listChanges(row ?? noDatabase) }),
      }),
    parse(out) {
      const lines = out.toString().trimEnd().split('\n');
      const [server, row] = lines.filter((line) => line.startsWith('{"'));
      if (server === undefined || hasFailed(lines)) return undefined;
      return row === undefined ? noDatabase : contentsRow.parse(JSON.parse(row));
    },
  };
}

/** A bare name with `=` or `://` would be read as a connection string. */
export const connectTo = (name: string): string => `--dbname=dbname='${name.replaceAll(/['\\]/g, String.raw`\$&`)}'`;

export const psqlIn = (name: string, { port }: PostgresServerOptions): Script =>
  sh`${psql(addressOf(port))} ${connectTo(name)}`;
