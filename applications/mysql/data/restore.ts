import { randomBytes } from 'node:crypto';
import { type Resource, refused, type Script, sh, type Writer } from '../../../lib/index.ts';
import { longRunning } from '../../database-data/database.ts';
import { type Dump, type RestoreOptions, restoreResource } from '../../database-data/restore.ts';
import { identifier, text } from '../names.ts';
import { type MysqlServerOptions, parseAnswer, queryScript, type Rows } from '../server.ts';
import {
  clientIn,
  databaseOf,
  failUnless,
  fromTables,
  hasTable,
  hasTables,
  inSchema,
  isOwnTable,
  tables,
  takeLock,
} from './contents.ts';

export interface MysqlRestoreOptions extends RestoreOptions, MysqlServerOptions {}

interface Target {
  readonly host: Writer;
  readonly database: string;
  readonly options: MysqlServerOptions;
}

/**
 * Fills a database without tables from a dump of mariadb-dump or mysqldump, plain or compressed with gzip, and records
 * that in it. It never overwrites a table. Declare it after the users and the database, and before the migrations.
 * @throws BadInput for an invalid name or source
 * @example
 * ```ts
 * await ensure(mysqlRestore('shop', { path: '/var/backups/shop/shop-latest.sql.gz' }));
 * ```
 */
export function mysqlRestore(database: string, options: MysqlRestoreOptions): Resource<unknown> {
  return restoreResource(
    databaseOf(database, options),
    async ({ host, contents }, dump) => {
      const target = { host, database, options };
      await checkDump(target, dump);
      if (contents.hasTables) await setAside(target);
      await load(target, dump);
      await noteMissingDefiners(target, dump);
    },
    options,
  );
}

const printDump = ({ path }: Dump): Script =>
  sh`if [ "$(od -An -tx1 -N2 ${path})" = ' 1f 8b' ]; then gzip -dc; else cat; fi <${path}`;

/**
 * Prints why the dump cannot be restored. `--databases` and `--all-databases` write USE, which would leave the database.
 * The body of a stored program does not run, and may have a line such as `USE INDEX (a)`.
 */
const findProblem = String.raw`/^DELIMITER / { isProgram = $2 != ";" }
!isProgram && /^(USE |(\/\*![0-9]+ )?DROP DATABASE |CHANGE (MASTER|REPLICATION) |SET (@@)?GLOBAL[. ])/ {
  if ($0 != ENVIRON["use"] && foreign == "") foreign = substr($0, 1, 80)
}
/^CREATE TABLE / { hasTables = 1 }
/^CREATE TABLE .${tables.restoring}. / { isPartial = 1 }
/^-- Dump completed|SET SQL_MODE=@OLD_SQL_MODE/ { isComplete = 1 }
{ hasFailed = $0 == "failed" }
END {
  if (hasFailed || isPartial || !isComplete) print "is not a complete dump"
  else if (foreign != "") print "reaches beyond this database: " foreign
  else if (!hasTables) print "has no tables"
}`;

async function checkDump({ host, database }: Target, dump: Dump): Promise<void> {
  const script = sh`{ ${printDump(dump)} || printf '\nfailed\n'; } | env ${`use=USE ${identifier(database)};`} awk ${findProblem}`;
  const { stdout } = await host.run(script, { ...longRunning, runsOnce: false, what: `read ${dump.name}` });
  if (stdout.length === 0) return;
  throw refused(`${dump.name} ${stdout.toString().trim()}`, {
    fix: 'use a dump of mysqlDump, or one of a single database, without --databases and without the state of replication',
  });
}

/** Returns the two columns of each row, which the query must give in hex. */
async function select({ host, options }: Target, query: string): Promise<Rows> {
  const { stdout } = await host.run(queryScript(options, { found: query }), { what: 'list objects', secret: true });
  const answer = parseAnswer(stdout);
  if ('said' in answer) throw refused(`the server gives no answer: ${answer.said}`, { fix: 'start it, and run again' });
  return answer.rows('found').map((row) => row.map((hex) => Buffer.from(hex, 'hex').toString()));
}

/** The objects with a definer: their type, and the prefix of their columns in the table of information_schema. */
const programs = [
  { type: "'TRIGGER'", table: 'TRIGGERS', prefix: 'TRIGGER' },
  { type: "'VIEW'", table: 'VIEWS', prefix: 'TABLE' },
  { type: "'EVENT'", table: 'EVENTS', prefix: 'EVENT' },
  { type: 'ROUTINE_TYPE', table: 'ROUTINES', prefix: 'ROUTINE' },
] as const;

const selectPrograms = (database: string, columns: (program: (typeof programs)[number]) => string): string =>
  programs
    .map((program) => {
      const where = inSchema(`${program.prefix}_SCHEMA`, database);
      return `SELECT ${columns(program)} FROM information_schema.${program.table} WHERE ${where}`;
    })
    .join(' UNION ');

/** A client may have written to the tables of an unfinished restore, so they are kept. A table with a trigger cannot move. */
async function setAside(target: Target): Promise<void> {
  const { host, database, options } = target;
  const other = `konverge_unfinished_${randomBytes(4).toString('hex')}`;
  const objects = await select(
    target,
    `${selectPrograms(database, ({ type, prefix }) => `HEX(${type}), HEX(${prefix}_NAME)`)}
UNION SELECT HEX('TABLE'), HEX(TABLE_NAME) ${fromTables(database)} AND TABLE_TYPE <> 'VIEW' AND NOT ${isOwnTable}`,
  );

  const moves = objects.flatMap(([type, name = '']) =>
    type === 'TABLE' ? [`${identifier(name)} TO ${other}.${identifier(name)}`] : [],
  );
  const statements = [
    takeLock(database),
    failUnless(hasTable(database, tables.restoring), 'the restore has finished meanwhile'),
    ...objects.flatMap(([type, name = '']) => (type === 'TABLE' ? [] : [`DROP ${type} IF EXISTS ${identifier(name)}`])),
    ...(moves.length === 0 ? [] : [`CREATE DATABASE ${other}`, `RENAME TABLE ${moves.join(', ')}`]),
  ];
  const stdin = `${statements.join(';\n')};\n`;
  await host.run(clientIn(database, options), {
    ...longRunning,
    stdin,
    what: 'move the tables of an unfinished restore',
  });

  const note = `the tables of an unfinished restore of ${database} are now in the database ${other}; drop it unless a client has written to them`;
  if (moves.length > 0) host.note?.(note, 'restore-unfinished');
}

/** A dump names its database around each trigger, routine or event that was created under another default collation. */
const dropDatabaseName = 's/^ALTER DATABASE `.*` CHARACTER SET /ALTER DATABASE CHARACTER SET /';

async function load({ host, database, options }: Target, dump: Dump): Promise<void> {
  const begin = [
    takeLock(database),
    failUnless(`NOT ${hasTables(database)}`, 'the database is no longer empty'),
    `DROP TABLE IF EXISTS ${Object.values(tables).join(', ')}`,
    `CREATE TABLE ${tables.restoring} (name VARCHAR(255) NOT NULL, size BIGINT PRIMARY KEY, restored_at DATETIME NOT NULL) CHARACTER SET utf8mb4`,
  ];
  const finish = [
    `INSERT INTO ${tables.restoring} VALUES (${text(dump.name)}, ${dump.size}, UTC_TIMESTAMP())`,
    `DROP TABLE IF EXISTS ${tables.restore}`,
    `RENAME TABLE ${tables.restoring} TO ${tables.restore}`,
  ];

  const script = sh`{ printf '%s;\n' ${begin}; ${printDump(dump)} && printf '\n%s;\n' ${finish}; } |
  sed ${dropDatabaseName} | ${clientIn(database, options)} >/dev/null`;
  await host.run(script, { ...longRunning, what: `the restore of ${dump.name}` });
}

/** Another definer would give the object other rights, so only the author can choose one. */
async function noteMissingDefiners(target: Target, dump: Dump): Promise<void> {
  const definers = await select(
    target,
    selectPrograms(target.database, () => 'HEX(DEFINER), HEX(1)'),
  );
  const accounts = await select(target, "SELECT HEX(CONCAT(User, '@', Host)), HEX(1) FROM mysql.user");
  const missing = new Set(definers.map(([name]) => name)).difference(new Set(accounts.map(([name]) => name)));
  if (missing.size === 0) return;

  const note = `${dump.name} has views, triggers, routines or events whose definer the server lacks: ${[...missing].join(', ')}; they fail until you create that user, or define them anew in a migration`;
  target.host.note?.(note, 'restore-users');
}
