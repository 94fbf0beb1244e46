// The resource for SQL migrations. A record is written before its migration and finished after it, in the same
// transaction. So whatever commits a part of a migration also commits a record that says so.

import { inspect } from 'node:util';
import { badInput, type Resource, type Script, sh, type Writer } from '../../lib/index.ts';
import { attempt, type Contents, type Database, type DataState, dataResource, longRunning } from './database.ts';
import { type Migration, noTransaction, readMigrations } from './migration-files.ts';
import { describeRepair, isFinished, planMigrations } from './migration-plan.ts';

export interface MigrationsOptions {
  /** A directory on the controller, with files such as `001-products.sql`. A relative path starts in the role's `files/`. */
  readonly from: string | URL;
  /** The last migration that a database with tables but no record already has, or `none`. Other databases ignore it. */
  readonly baseline?: string | undefined;
}

export interface Migrator {
  /** The name of the records' table in SQL. */
  readonly table: string;
  /** Records the migrations as applied, all or none. */
  record(host: Writer, migrations: readonly Migration[]): Promise<unknown>;
  /** Returns a client and its input. It waits for the lock, and fails before the migration if that has a record. */
  prepare(migration: Migration): { readonly client: Script; readonly input: string };
}

export function migrationsResource(
  database: Database,
  migrator: Migrator,
  options: MigrationsOptions,
): Resource<DataState> {
  const kind = `${database.prefix}Migrations`;
  const title = `${kind} ${database.name}`;
  const migrations = readMigrations(title, options.from);
  const declared = { migrations, baseline: listBaseline(title, migrations, options.baseline), table: migrator.table };

  return dataResource(database, {
    kind,
    noteId: 'migration-unknown',
    assess: (contents) => planMigrations(declared, contents),
    dependsOn: (earlier) => earlier.find((resource) => resource.kind === `${database.prefix}Restore`),

    async apply(work) {
      const { toRecord, pending } = planMigrations(declared, work.contents);
      if (toRecord.length > 0) await migrator.record(work.host, toRecord);

      for (const migration of pending) {
        await attempt(
          work,
          () => runMigration(work.host, migrator, migration),
          (contents) => judgeFailure(migrator, migration, contents),
        );
      }
    },
  });
}

function listBaseline(
  title: string,
  migrations: readonly Migration[],
  baseline: string | undefined,
): readonly Migration[] | undefined {
  if (baseline === undefined) return undefined;
  if (baseline === 'none') return [];

  const last = migrations.findIndex(({ name }) => baseline === name || baseline === `${name}.sql`);
  if (last >= 0) return migrations.slice(0, last + 1);
  throw badInput(`${title}: the baseline ${inspect(baseline)} is not one of the migrations`, {
    fix: `write a name such as '${migrations[0]?.name}', or 'none'`,
  });
}

/** A client would also run the start of a statement that was cut off, so it starts once all the input is there. */
function runMigration(host: Writer, migrator: Migrator, migration: Migration): Promise<unknown> {
  const { client, input } = migrator.prepare(migration);
  const stdin = Buffer.from(input);
  const script = sh`input=$(cat)
[ "$(printf '%s\n' "$input" | wc -c)" -eq ${stdin.length} ] || { echo 'the migration has not arrived completely' >&2; exit 1; }
printf '%s\n' "$input" | ${client} >/dev/null`;
  return host.run(script, { ...longRunning, stdin, what: `the migration ${migration.name}` });
}

function judgeFailure({ table }: Migrator, migration: Migration, contents: Contents): string {
  const record = contents.migrations.find(({ version }) => version === migration.version);
  if (isFinished(contents, migration.version)) return 'done';
  if (record !== undefined) return `it was not rolled back, so ${describeRepair(table, record)}`;
  return `it was rolled back, so correct it and run again; a statement that cannot run in a transaction needs a file with the line "${noTransaction}"`;
}
