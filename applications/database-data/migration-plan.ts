// Compares the migrations of a project with the records of a database.

import { type Diagnostic, type Fault, fault } from '../../lib/index.ts';
import type { Assessment, Contents, MigrationRecord } from './database.ts';
import { compareVersions, type Migration } from './migration-files.ts';

export interface Declared {
  readonly migrations: readonly Migration[];
  /** What a database with tables but no record already has. Undefined if the author has not said it. */
  readonly baseline: readonly Migration[] | undefined;
  /** The name of the records' table in SQL. */
  readonly table: string;
}

export interface MigrationPlan extends Assessment {
  readonly toRecord: readonly Migration[];
  readonly pending: readonly Migration[];
}

export function planMigrations(declared: Declared, contents: Contents): MigrationPlan {
  const { migrations, baseline } = declared;
  const needsBaseline = contents.hasTables && contents.migrations.length === 0 && contents.restore !== 'unfinished';
  const toRecord = needsBaseline ? (baseline ?? []) : [];
  const done = [...toRecord, ...contents.migrations.filter(({ isFinished }) => isFinished)];
  const versions = new Set(done.map(({ version }) => version));
  const pending = migrations.filter(({ version }) => !versions.has(version));

  // An earlier restore replaces the records of such a database, so they say nothing yet.
  const obstacle = findObstacle(declared, contents);
  if (obstacle !== undefined) return { toRecord, pending, obstacle, changes: migrations.map(toChange) };

  const changes = [...toRecord.map(({ name }) => ({ path: `record ${name} as applied` })), ...pending.map(toChange)];
  const plan = { toRecord, pending, changes };
  if (needsBaseline && baseline === undefined) return { ...plan, problem: noRecord(migrations) };
  return { ...plan, ...compareHistory(declared, contents, pending) };
}

const toChange = ({ name }: Migration): { readonly path: string } => ({ path: `apply ${name}` });

const listNames = (items: readonly { readonly name: string }[]): string => items.map(({ name }) => name).join(', ');

const noRecord = (migrations: readonly Migration[]): Diagnostic => ({
  message: 'the database has tables, but no record of its migrations',
  fix: `name the last one that it already has, such as baseline: '${migrations[0]?.name}', or write baseline: 'none'`,
});

function findObstacle({ migrations, table }: Declared, contents: Contents): Diagnostic | undefined {
  if (contents.restore === 'unfinished')
    return { message: 'a restore of the database has not finished', fix: 'repeat it before the migrations' };
  if (contents.hasTables) return undefined;

  const applied = migrations.filter(({ version }) => isFinished(contents, version));
  const count = (pattern: RegExp): number => applied.flatMap(({ sql }) => sql.match(pattern) ?? []).length;
  if (count(/^\s*create\s+table\b/gim) <= count(/\bdrop\s+(table|schema)\b/gi)) return undefined;
  return {
    message: 'the database has records of migrations, but none of the tables that they have created',
    fix: `restore a dump; to start again without the data, run DELETE FROM ${table}`,
  };
}

export const isFinished = ({ migrations }: Contents, version: string): boolean =>
  migrations.some((record) => record.version === version && record.isFinished);

/** The author must look at the database, because no record tells which of the statements have run. */
export const describeRepair = (table: string, { version }: Pick<MigrationRecord, 'version'>): string =>
  `see which of its statements have taken effect; undo them and run DELETE FROM ${table} WHERE version = '${version}', or complete them and run UPDATE ${table} SET finished_at = started_at WHERE version = '${version}'`;

function compareHistory(
  { migrations, table }: Declared,
  { migrations: records, isLocked }: Contents,
  pending: readonly Migration[],
): Omit<Assessment, 'changes'> {
  const unfinished = records.find((record) => !record.isFinished);
  if (unfinished !== undefined && !isLocked) {
    const message = `the migration ${unfinished.name} has failed or was interrupted outside a transaction`;
    return { problem: { message, fix: describeRepair(table, unfinished) } };
  }

  const files = new Map(migrations.map((migration) => [migration.version, migration]));
  const changed = records.filter(({ version, checksum }) => files.get(version)?.checksum !== checksum);
  for (const record of changed) {
    const moved = pending.find(({ checksum }) => checksum === record.checksum);
    if (moved === undefined) continue;
    const message = `${moved.name} was applied as ${record.name}, and would run a second time`;
    return { problem: { message, fix: 'give it its former number' } };
  }

  const edited = changed.filter(({ version }) => files.has(version));
  const unknown = changed.filter(({ version }) => !files.has(version));
  const faults = [
    ...(edited.length === 0 ? [] : [editedFault(edited)]),
    ...(unknown.length === 0 || pending.length === 0 ? [] : [missingFault(unknown, pending)]),
    ...findOrderFault(records, pending),
  ];
  const isAhead = unknown.length > 0 && pending.length === 0;
  return {
    faults,
    notes: isAhead ? [`the database has migrations that the project lacks: ${listNames(unknown)}`] : [],
  };
}

const editedFault = (edited: readonly MigrationRecord[]): Fault =>
  fault('migration-edited', {
    message: `the database has applied another text of ${listNames(edited)}`,
    fix: 'undo the edit, and put the change into a new migration',
  });

const missingFault = (unknown: readonly MigrationRecord[], pending: readonly Migration[]): Fault =>
  fault('migration-missing', {
    message: `${listNames(pending)} would follow migrations that the project lacks: ${listNames(unknown)}`,
    fix: 'update your checkout, or put their files back',
  });

function findOrderFault(records: readonly MigrationRecord[], pending: readonly Migration[]): readonly Fault[] {
  const last = records.toSorted((a, b) => compareVersions(a.version, b.version)).at(-1);
  const early = pending.filter(({ version }) => last !== undefined && compareVersions(version, last.version) < 0);
  if (early.length === 0) return [];
  return [
    fault('migration-order', {
      message: `${listNames(early)} would run after ${last?.name}, which the database already has`,
      fix: 'give each new migration a number above that one',
    }),
  ];
}
