import { type AnyResource, type Script, sh } from '../../../lib/index.ts';
import { type DumpOptions, dumpResources } from '../../database-data/dump.ts';
import type { PostgresServerOptions } from '../resource.ts';
import { addressOf, onServer } from '../servers.ts';
import { connectTo, databaseOf } from './contents.ts';

export interface PostgresDumpOptions extends DumpOptions, PostgresServerOptions {}

/** Runs a program of the server's version as the system user postgres. */
export const asPostgres = ({ port }: PostgresServerOptions, command: Script): Script =>
  onServer(addressOf(port), sh`runuser -u postgres -- ${command}`);

const summarizeData = String.raw`table != "" {
  if ($0 == "\\.") table = ""
  else if (table == "konverge.migrations") print
  else if (table != "konverge.restore") rows = 1
  next
}
/^COPY / { table = $2 }
{ last = $0 }
END { if (rows) print "rows"; if (last == "complete") print last }`;

/**
 * Dumps a database on a schedule, in the custom format of pg_dump. A dump that fails, or that finds the database lost,
 * replaces no earlier one, and makes `--check --exit-code` exit with 5.
 * @throws BadInput for an invalid name or option
 * @example
 * ```ts
 * await ensure(postgresDump('shop', { directory: '/var/backups/shop', onCalendar: '02:30' }));
 * ```
 */
export function postgresDump(database: string, options: PostgresDumpOptions): readonly AnyResource[] {
  const target = databaseOf('postgresDump', database, options);
  // The times of the records are compared as text. The owner of the database could set a role for the session.
  const pgDump = sh`env PGTZ=UTC PGOPTIONS='-c role=none' pg_dump -w -U postgres --format=custom ${connectTo(database)}`;
  const printData = asPostgres(options, sh`pg_restore --data-only --file=-`);

  return dumpResources(
    target,
    {
      extension: '.dump',
      findProgram: sh`command -v pg_dump && command -v pg_restore`,
      dump: asPostgres(options, pgDump),
      summarize: sh`(cd / && ${printData} && echo complete) | awk ${summarizeData}`,
    },
    { ...options, server: options.port },
  );
}
