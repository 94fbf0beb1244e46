// Reads what a database has, and konverge's records in it.

import { hash } from 'node:crypto';
import { type Script, sh } from '../../../lib/index.ts';
import { type Contents, type Database, noDatabase } from '../../database-data/database.ts';
import { checkName, equals, identifier, storedName, text } from '../names.ts';
import { noChanges, onServer, serverResource } from '../resource.ts';
import { connectionFlags, type MysqlServerOptions, parseAnswer, printClient, type Server } from '../server.ts';

/** `restoring` exists while a restore is unfinished, and then becomes `restore`. */
export const tables = {
  migrations: 'konverge_migrations',
  restore: 'konverge_restore',
  restoring: 'konverge_restoring',
} as const;

export const inSchema = (column: string, name: string): string =>
  `${column} = ${storedName(name)} AND ${equals(column, storedName(name))}`;

export const fromTables = (name: string): string =>
  `FROM information_schema.TABLES WHERE ${inSchema('TABLE_SCHEMA', name)}`;

export const isOwnTable = `TABLE_NAME IN (${Object.values(tables)
  .map((table) => `'${table}'`)
  .join(', ')})`;

export const hasTables = (name: string): string => `EXISTS (SELECT 1 ${fromTables(name)} AND NOT ${isOwnTable})`;

export const hasTable = (name: string, table: string): string =>
  `EXISTS (SELECT 1 ${fromTables(name)} AND TABLE_NAME = '${table}')`;

const lockName = (name: string): string => `'konverge ${hash('sha256', name).slice(0, 32)}'`;

/** Outside a stored program, SQL has no statement that fails on a condition. The error for an invalid value quotes it. */
export const failUnless = (condition: string, message: string): string =>
  `SET @konverge = IF(${condition}, @@sql_mode, '${message}'); SET sql_mode = @konverge`;

export const takeLock = (name: string): string =>
  failUnless(`GET_LOCK(${lockName(name)}, 86400)`, 'another session has the lock');

/** A query that names a missing table would fail. */
function selectRecords(name: string, table: string, columns: string): string {
  const query = text(`SELECT ${columns} FROM ${identifier(name)}.${table}`);
  return `SET @query = IF(${hasTable(name, table)}, ${query}, 'DO 0'); PREPARE query FROM @query; EXECUTE query`;
}

function listQueries(name: string): Readonly<Record<string, string>> {
  const lock = `SELECT 'lock', IS_USED_LOCK(${lockName(name)}) IS NOT NULL`;
  return {
    // A migration may start or end between two queries.
    lockBefore: lock,
    contents: `SELECT ${hasTables(name)}, ${hasTable(name, tables.restoring)} FROM information_schema.SCHEMATA WHERE ${inSchema('SCHEMA_NAME', name)}`,
    migrations: selectRecords(name, tables.migrations, 'version, name, checksum, finished_at IS NOT NULL'),
    restore: selectRecords(name, tables.restore, 'HEX(name), size'),
    lockAfter: lock,
  };
}

function toContents(server: Server): Contents {
  const [contents] = server.rows('contents');
  if (contents === undefined) return noDatabase;

  const [row] = server.rows('restore');
  const restore = row && { name: Buffer.from(row[0] ?? '', 'hex').toString(), size: Number(row[1]) };
  return {
    exists: true,
    hasTables: contents[0] === '1',
    isLocked: [...server.rows('lockBefore'), ...server.rows('lockAfter')].some(([, isUsed]) => isUsed === '1'),
    migrations: server.rows('migrations').map(([version = '', name = '', checksum = '', isFinished]) => ({
      version,
      name,
      checksum,
      isFinished: isFinished === '1',
    })),
    restore: contents[1] === '1' ? 'unfinished' : restore,
  };
}

/** @throws BadInput for an invalid name */
export function databaseOf(name: string, options: MysqlServerOptions): Database {
  checkName('database', name);

  return {
    prefix: 'mysql',
    name,
    describe: (kind, listChanges) =>
      serverResource({
        kind,
        id: onServer(name, options),
        options,
        queries: listQueries(name),
        plan: (server) => ({ ...noChanges, changes: listChanges(toContents(server)) }),
      }),
    parse(out) {
      const answer = parseAnswer(out);
      return 'said' in answer ? undefined : toContents(answer);
    },
  };
}

/** A session with the server's own settings. After a reconnection, it would have lost its lock and its transaction. */
export const clientIn = (name: string, options: MysqlServerOptions): Script =>
  sh`"$(${printClient})" ${connectionFlags(options)} --batch --binary-mode --skip-reconnect --skip-safe-updates ${`--database=${name}`}`;
