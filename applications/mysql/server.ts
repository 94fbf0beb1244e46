// Asks and changes a MariaDB or MySQL server through its own client.

import { badInput, type Script, scaledTimeout, secretText, sh, type Writer } from '../../lib/index.ts';
import { listInstances } from './instances.ts';

export interface MysqlServerOptions {
  /** The path of the server's socket. Default: the one in the client's option files, if the host runs no other server. */
  readonly socket?: string;
  /** The only option file to read, with the administrator's login. Default: the client's own, such as `/root/.my.cnf`. */
  readonly optionFile?: string;
}

/** By the name under which `Server.rows` has the result. */
export type Queries = Readonly<Record<string, string>>;

export type Rows = readonly (readonly string[])[];

export interface Server {
  readonly isMariadb: boolean;
  readonly socket: string;
  /** The sockets of the host's running servers. It is empty if the options name one. */
  readonly candidates: readonly string[];
  /** Why the server must not be written to. */
  readonly readOnlyBecause: string | undefined;
  /** Returns the result of a query by its name. */
  rows(name: string): Rows;
}

/** Why the server's state is unknown. */
export interface NoAnswer {
  readonly said: string;
  /** Whether the login worked, so that it was a query that failed. */
  readonly hasConnected: boolean;
}

// MariaDB runs the text in `/*M! … */`, and MySQL that in `/*!80022 … */`. For the other one, it is a comment.
export const byFlavor = (mariadb: string, mysql: string): string => `/*M! ${mariadb} */ /*!80022 ${mysql} */`;

/** MariaDB's GRANT would otherwise create a missing user without a password. A lock may by default be awaited for a year. */
const sessionSettings = `SET SESSION sql_mode = ${byFlavor("'NO_AUTO_CREATE_USER'", "''")}, lock_wait_timeout = 60`;

/** The flags with which the client and the program for dumps reach the server. They must come first. */
export const connectionFlags = ({ socket, optionFile }: MysqlServerOptions): readonly string[] => [
  ...(optionFile === undefined ? [] : [`--defaults-file=${optionFile}`]),
  ...(socket === undefined ? [] : [`--socket=${socket}`]),
  '--host=localhost',
  '--protocol=socket',
  '--default-character-set=utf8mb4',
  '--max-allowed-packet=1G',
  '--comments',
  '--skip-force',
];

/** The `--skip-…` flags override option files that were written for interactive use. */
function client(options: MysqlServerOptions): Script {
  for (const path of [options.socket, options.optionFile]) {
    if (path === undefined || (typeof path === 'string' && path.startsWith('/'))) continue;
    throw badInput(`${JSON.stringify(path)} is not an absolute path`, { fix: 'start socket and optionFile with /' });
  }

  const skipped = ['column-names', 'html', 'safe-updates', 'table', 'vertical', 'xml'].map((name) => `--skip-${name}`);
  return sh`"$client" ${connectionFlags(options)} ${skipped} --batch --binary-mode --unbuffered`;
}

/** What `NoAnswer` says on a host without a client. */
export const notInstalled = 'neither mariadb nor mysql is installed';

/** MariaDB 11 may lack the command `mysql`. */
export const printClient: Script = sh`command -v mariadb || command -v mysql`;

const findClient = sh`client=$(${printClient})`;

const commonQueries = {
  server: `SELECT ${byFlavor('1', '0')}, @@read_only, @@socket`,
  // It fails for a login that would be shown only a part of information_schema.
  access: 'SELECT 1 FROM mysql.user LIMIT 0',
  sources: `SHOW ${byFlavor('ALL SLAVES', 'REPLICA')} STATUS`,
};

/** Prints the section of the candidates, unless the options name a socket. */
function listCandidates({ socket, optionFile }: MysqlServerOptions): Script {
  if (socket !== undefined) return sh`:`;

  const list = sh`printf '#\tcandidates\n'; ${listInstances}`;
  if (optionFile === undefined) return list;
  return sh`"$client" ${`--defaults-file=${optionFile}`} --print-defaults 2>&1 | grep -q -e --socket= || { ${list}; }`;
}

/** Returns a script that runs the queries in one session. Each must have at least two columns. */
export function queryScript(options: MysqlServerOptions, queries: Queries): Script {
  const sections = Object.entries({ ...commonQueries, ...queries, end: 'DO 0' });
  const sql = [sessionSettings, ...sections.flatMap(([name, query]) => [`SELECT '#', '${name}'`, query])];
  return sh`${findClient} || { echo ${notInstalled}; exit 0; }
${listCandidates(options)}
printf '%s;\n' ${sql} | timeout ${scaledTimeout(20)} ${client(options)} 2>&1 || echo "$client: exit $?"`;
}

export function parseAnswer(out: Buffer): Server | NoAnswer {
  const lines = out.toString().split('\n');
  const sections = new Map<string, string[][]>();
  let current: string[][] = [];
  // Warnings, errors and the statements that `verbose` repeats have no tab.
  for (const fields of lines.filter((line) => line.includes('\t')).map((line) => line.split('\t'))) {
    if (fields[0] === '#') sections.set(fields[1] ?? '', (current = []));
    else current.push(fields);
  }

  const rows = (name: string): Rows => sections.get(name) ?? [];
  if (!sections.has('end')) {
    const errors = lines.filter((line) => line.startsWith('ERROR'));
    const said = (errors.length > 0 ? errors : lines.filter((line) => !line.includes('\t'))).join(' ').trim();
    return { said, hasConnected: sections.has('server') && errors.length > 0 };
  }

  const [isMariadb, readOnly = '0', socket = ''] = rows('server')[0] ?? [];
  const isReadOnly = !['0', 'OFF'].includes(readOnly);
  const readOnlyBecause = rows('sources').length > 0 ? 'is a replica' : isReadOnly ? 'has read_only set' : undefined;
  const candidates = rows('candidates').map(([, path = '']) => path);
  return { isMariadb: isMariadb === '1', socket, candidates, readOnlyBecause, rows };
}

/** The statements may contain the hash of a password, so they are sent on stdin, and are cut from the client's errors. */
export async function execute(
  host: Writer,
  options: MysqlServerOptions,
  statements: readonly string[],
  what: string,
): Promise<void> {
  const script = sh`${findClient} && said=$(${client(options)} 2>&1 >/dev/null) && exit 0
printf '%s\n' "$said" | sed '/^--------------$/,/^--------------$/d' >&2
exit 1`;
  await host.run(script, { stdin: secretText`${[sessionSettings, ...statements].join(';\n')};\n`, what });
}
