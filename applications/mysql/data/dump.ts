import { type AnyResource, sh } from '../../../lib/index.ts';
import { type DumpOptions, dumpResources } from '../../database-data/dump.ts';
import { connectionFlags, type MysqlServerOptions } from '../server.ts';
import { databaseOf, tables } from './contents.ts';

export interface MysqlDumpOptions extends DumpOptions, MysqlServerOptions {}

const findProgram = sh`command -v mariadb-dump || command -v mysqldump`;

/** `--opt` overrides the option files, and gives the layout that `summarizeData` reads. */
const dumpFlags = [
  '--opt',
  '--single-transaction',
  '--routines',
  '--events',
  '--triggers',
  '--hex-blob',
  '--no-tablespaces',
];

const summarizeData = `/^LOCK TABLES / { table = substr($3, 2, length($3) - 2) }
/^UNLOCK TABLES/ { table = "" }
table != "" && /^(INSERT|REPLACE|[(])/ {
  if (table == "${tables.migrations}") print
  else if (table != "${tables.restore}") rows = 1
}
/^CREATE TABLE .${tables.restoring}. / { isPartial = 1 }
{ isEnd = /^-- Dump completed/ }
END { if (rows) print "rows"; if (isEnd && !isPartial) print "complete" }`;

/**
 * Dumps a database on a schedule, as SQL compressed with gzip. A dump that fails, or that finds the database lost,
 * replaces no earlier one, and makes `--check --exit-code` exit with 5.
 * @throws BadInput for an invalid name or option
 * @example
 * ```ts
 * await ensure(mysqlDump('shop', { directory: '/var/backups/shop', onCalendar: '02:30' }));
 * ```
 */
export function mysqlDump(database: string, options: MysqlDumpOptions): readonly AnyResource[] {
  const target = databaseOf(database, options);
  // A service without User= has no HOME. MySQL's program would add the GTIDs of the whole server.
  const dump = sh`{
  export HOME="\${HOME:-/root}"
  program=$(${findProgram})
  gtids=$("$program" --help | grep -q -e --set-gtid-purged && echo --set-gtid-purged=OFF)
  "$program" ${connectionFlags(options)} ${dumpFlags} \${gtids:+"$gtids"} -- ${database} || printf '\nfailed\n'
} | gzip`;

  return dumpResources(
    target,
    {
      extension: '.sql.gz',
      findProgram,
      dump,
      summarize: sh`{ gzip -dc || printf '\nfailed\n'; } | awk ${summarizeData}`,
    },
    { ...options, server: options.socket ?? options.optionFile },
  );
}
