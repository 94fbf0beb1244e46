import { asKonvergeError, type Resource, refused, type Script, sh, type Writer } from '../../../lib/index.ts';
import { longRunning } from '../../database-data/database.ts';
import { type Dump, type RestoreOptions, restoreResource } from '../../database-data/restore.ts';
import { transferBetween } from '../ownership.ts';
import type { PostgresServerOptions } from '../resource.ts';
import { displayName, identifier, literal } from '../sql.ts';
import { createRecords, databaseOf, hasTables, psqlIn, selectOwner, takeLock } from './contents.ts';
import { asPostgres } from './dump.ts';

export interface PostgresRestoreOptions extends RestoreOptions, PostgresServerOptions {}

interface Restore {
  readonly database: string;
  readonly options: PostgresServerOptions;
  readonly dump: Dump;
  /** The owner of the dumped database, as an SQL identifier. */
  readonly formerOwner: string | undefined;
  /** The users that the dump names and the server lacks. They exist only within the transaction. */
  readonly missingUsers: Set<string>;
}

/**
 * Fills a database without tables from an archive of pg_dump, in one transaction, and records that in it. It never
 * changes a database that has tables. Declare it after the users and the database, and before the migrations.
 * @throws BadInput for an invalid name or source
 * @example
 * ```ts
 * await ensure(postgresRestore('shop', { path: '/var/backups/shop/shop-latest.dump' }));
 * ```
 */
export function postgresRestore(database: string, options: PostgresRestoreOptions): Resource<unknown> {
  return restoreResource(
    databaseOf('postgresRestore', database, options),
    async ({ host }, dump) => {
      const formerOwner = await readOwner(host, options, dump);
      const restore = { database, options, dump, formerOwner, missingUsers: new Set<string>() };
      // Privileges come after the data, so a trial without the data finds the missing users sooner.
      await load(host, restore, { isTrial: true });
      await load(host, restore, { isTrial: false });
      if (restore.missingUsers.size === 0) return;

      const names = [...restore.missingUsers].map(displayName).join(', ');
      const text = `${dump.name} names users that the server lacks: ${names}; their objects now belong to the database's owner, and their privileges were left out`;
      host.note?.(text, 'restore-users');
    },
    options,
  );
}

/** @throws Refused if pg_restore cannot read the dump */
async function readOwner(host: Writer, options: PostgresServerOptions, dump: Dump): Promise<string | undefined> {
  const pgRestore = (...flags: readonly string[]): Script =>
    sh`${asPostgres(options, sh`pg_restore ${flags}`)} <${dump.path}`;
  const script = sh`${pgRestore('--list')} >/dev/null || exit
${pgRestore('--create', '--schema-only', '--file=-')} | sed -n 's/^ALTER DATABASE .* OWNER TO \(.*\);$/\1/p'`;
  const { code, stdout, stderr } = await host.run(script, {
    okCodes: [0, 1],
    what: `read ${dump.name}`,
    reprobe: false,
  });
  if (code === 0) return /^.+/.exec(stdout.toString())?.[0];

  throw refused(`${dump.name} cannot be restored: ${stderr.toString().trim()}`, {
    fix: 'use a dump of postgresDump or of pg_dump --format=custom, and a server that is at least as new as its own',
  });
}

/** The server names one missing user at a time. */
async function load(host: Writer, restore: Restore, mode: { readonly isTrial: boolean }): Promise<void> {
  try {
    await host.run(loadScript(restore, mode), { ...longRunning, what: `the restore of ${restore.dump.name}` });
  } catch (error) {
    const user = /ERROR: +role "(.+)" does not exist/.exec(asKonvergeError(error).details.said ?? '')?.[1];
    if (user === undefined || restore.missingUsers.has(user)) throw error;
    restore.missingUsers.add(user);
    await load(host, restore, mode);
  }
}

/** With --single-transaction, pg_restore prints only this COMMIT. */
const dropCommit = String.raw`/^COMMIT;$/ { N; N; N; s/^COMMIT;\(\n\n--\n-- PostgreSQL database dump complete\)$/\1/; }`;

const sqlName = '([a-z0-9_]+|("[^"]*")+)';

/** Keeps the settings of the dumped database, for the current one. A database is often closed for its last dump. */
const keepSettings = String.raw`1,/^-- Name: .*; Type: DATABASE PROPERTIES;/d
/^\\/,$d
s/^(ALTER (ROLE ${sqlName} IN )?DATABASE) ${sqlName} /\1 :"DBNAME" /
/^ALTER DATABASE :"DBNAME" (CONNECTION LIMIT|SET default_transaction_read_only) /d`;

/** pg_restore prints them only with --create. With an empty list, it prints no objects. */
const printSettings = ({ options, dump }: Restore): Script =>
  sh`${asPostgres(options, sh`pg_restore --create --use-list=/dev/null --file=-`)} <${dump.path} | sed -E ${keepSettings}`;

function loadScript(restore: Restore, { isTrial }: { readonly isTrial: boolean }): Script {
  const { database, options, dump } = restore;
  const flags = ['--single-transaction', '--file=-', ...(isTrial ? ['--schema-only'] : [])];
  const end = isTrial ? 'ROLLBACK;' : 'COMMIT;\nANALYZE;';

  return sh`{
  printf '%s\n' ${begin(restore)}
  ${asPostgres(options, sh`pg_restore ${flags}`)} <${dump.path} && ${printSettings(restore)} &&
    printf '%s\n' ${finish(restore)} ${end} "SELECT 'finished';"
} | sed ${dropCommit} | ${psqlIn(database, options)} | grep -x finished >/dev/null`;
}

const failIf = (condition: string, message: string): string =>
  `DO $check$ BEGIN IF ${condition} THEN RAISE '${message}'; END IF; END $check$;`;

const begin = ({ missingUsers }: Restore): readonly string[] => [
  "SET lc_messages = 'C';",
  takeLock,
  'SET client_min_messages = error;',
  'BEGIN;',
  failIf(hasTables, 'the database is no longer empty'),
  'DROP TABLE IF EXISTS konverge.migrations, konverge.restore;',
  'DROP SCHEMA IF EXISTS konverge;',
  ...missingUsers.values().map((user) => `CREATE ROLE ${identifier(user)};`),
];

const finish = ({ dump, formerOwner, missingUsers }: Restore): readonly string[] => [
  'RESET ALL;',
  failIf(`NOT ${hasTables}`, 'the dump has no tables'),
  String.raw`SELECT (${selectOwner}) AS owner \gset`,
  ...(formerOwner === undefined ? [] : [transferBetween(`to_regrole(${literal(formerOwner)})`, ":'owner'")]),
  ...missingUsers
    .values()
    .map(identifier)
    .map((user) => `REASSIGN OWNED BY ${user} TO :"owner"; DROP OWNED BY ${user}; DROP ROLE ${user};`),
  'DROP TABLE IF EXISTS konverge.restore;',
  createRecords('restore', 'name text NOT NULL, size bigint NOT NULL, restored_at timestamptz NOT NULL'),
  `INSERT INTO konverge.restore VALUES (${literal(dump.name)}, ${dump.size}, clock_timestamp());`,
];
