import { type Resource, sh } from '../../../lib/index.ts';
import type { Migration } from '../../database-data/migration-files.ts';
import { type MigrationsOptions, migrationsResource } from '../../database-data/migrations.ts';
import type { PostgresServerOptions } from '../resource.ts';
import { literal } from '../sql.ts';
import { createRecords, databaseOf, psqlIn, selectOwner, takeLock } from './contents.ts';

export interface PostgresMigrationsOptions extends MigrationsOptions, PostgresServerOptions {}

const table = 'konverge.migrations';

const createTable = createRecords(
  'migrations',
  'version text PRIMARY KEY, name text NOT NULL, checksum text NOT NULL, started_at timestamptz NOT NULL, finished_at timestamptz',
);

const insert = ({ version, name, checksum }: Migration, finishedAt: string): string =>
  `INSERT INTO ${table} VALUES (${[version, name, checksum].map(literal).join(', ')}, clock_timestamp(), ${finishedAt})`;

/** Gives the session the user and the `search_path` of a login of the database's owner. */
const becomeOwner = `SELECT set_config('search_path', path, false), set_config('session_authorization', owner, false)
FROM (SELECT (${selectOwner})::text AS owner, coalesce(
  (SELECT substr(setting, 13) FROM pg_db_role_setting, unnest(setconfig) setting, pg_database d
    WHERE datname = current_database() AND setdatabase IN (0, d.oid) AND setrole IN (0, datdba)
    AND starts_with(setting, 'search_path=') ORDER BY setrole DESC, setdatabase DESC LIMIT 1),
  (SELECT setting FROM pg_file_settings WHERE lower(name) = 'search_path' ORDER BY seqno DESC LIMIT 1),
  (SELECT boot_val FROM pg_settings WHERE name = 'search_path')) AS path OFFSET 0) login;`;

/** Outside a transaction, a lock timeout would leave a part of the migration behind. */
const begin = (migration: Migration): string => `${migration.isTransactional ? 'BEGIN' : 'SET lock_timeout = 0'};
${insert(migration, 'NULL')};
SET client_encoding = 'UTF8';
${becomeOwner}`;

/** Deferred triggers must run before the session is the superuser's again. */
const finish = (migration: Migration): string => `SET client_min_messages = error;
SET CONSTRAINTS ALL IMMEDIATE;
RESET SESSION AUTHORIZATION;
RESET search_path;
${insert(migration, 'clock_timestamp()')} ON CONFLICT (version) DO UPDATE SET finished_at = excluded.finished_at;
COMMIT;`;

/**
 * Applies the SQL files of a directory that the database does not have yet, in the order of their numbers. Each runs as
 * the database's owner, in one transaction with its row in `konverge.migrations`.
 * @throws BadInput for an invalid name, directory or baseline
 * @example
 * ```ts
 * await ensure(postgresMigrations('shop', { from: 'migrations' }));
 * ```
 */
export function postgresMigrations(database: string, options: PostgresMigrationsOptions): Resource<unknown> {
  const target = databaseOf('postgresMigrations', database, options);
  const client = sh`${psqlIn(database, options)} -c ${takeLock} -c ${createTable}`;

  return migrationsResource(
    target,
    {
      table,
      record(host, migrations) {
        const rows = migrations.map((migration) => `${insert(migration, 'clock_timestamp()')} ON CONFLICT DO NOTHING;`);
        return host.run(sh`${client} -f -`, {
          stdin: `BEGIN;\n${rows.join('\n')}\nCOMMIT;\n`,
          what: 'record the baseline',
        });
      },
      prepare: (migration) => ({
        client: sh`${client} -c ${begin(migration)} -f - -c ${finish(migration)}`,
        input: migration.sql,
      }),
    },
    options,
  );
}
