// Real MariaDB and MySQL servers, each on a socket in a temporary folder, and by default without a network port.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { onTestFinished } from 'vitest';
import { sh } from '../../lib/index.ts';
import { condaEnvironment } from './conda.ts';
import { dataTemplate } from './data-template.ts';
import { requireTier } from './require-tier.ts';
import { runOn } from './resource-harness.ts';
import type { Sandbox } from './sandbox.ts';

/** Debian's MariaDB, or a version of conda-forge's MySQL. */
export type Flavor = 'MariaDB' | 'MySQL 8.4' | 'MySQL 9.6';

export type MysqlServer = Awaited<ReturnType<typeof startMysql>>;

function programsOf(flavor: Flavor) {
  if (flavor === 'MariaDB') {
    const flags = ['--innodb-log-file-size=4M'];
    const install = sh`mariadb-install-db --no-defaults --skip-test-db --skip-name-resolve`;
    return { name: 'mariadb', client: '/usr/bin/mariadb', server: '/usr/sbin/mariadbd', install, flags };
  }

  const version = flavor.replace('MySQL ', '');
  const prefix = condaEnvironment(`mysql-${version}`, [`mysql-server=${version}`, `mysql-client=${version}`]);
  const server = join(prefix, 'bin/mysqld');
  const flags = [
    '--user=root',
    '--mysqlx=0',
    '--innodb-redo-log-capacity=8M',
    '--performance-schema=0',
    '--innodb-log-writer-threads=0',
  ];
  const install = sh`${server} --no-defaults --initialize-insecure`;
  return { name: 'mysql', client: join(prefix, 'bin/mysql'), server, install, flags };
}

/** Returns a data directory to copy. `options` are flags for its installation. */
export function mysqlData(flavor: Flavor, options: readonly string[] = []): Promise<string> {
  const { server, install, flags } = programsOf(flavor);
  return dataTemplate(server, sh`${install} --datadir="$PWD/data" --tmpdir="$PWD" ${[...flags, ...options]}`);
}

async function findFreePort(): Promise<number> {
  const listener = createServer().listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const address = listener.address();
  await once(listener.close(), 'close');
  return typeof address === 'object' && address !== null ? address.port : 0;
}

/**
 * Starts a new server that logs every statement. `settings` are flags for its start. With `hasPort`,
 * it also listens on the loopback address.
 */
export async function startMysql(flavor: Flavor, settings: readonly string[] = [], { hasPort = false } = {}) {
  requireTier('servers', flavor);
  const { name, client, server, flags } = programsOf(flavor);
  const template = await mysqlData(flavor);
  // The servers sync their files after each DDL statement, which costs nothing on tmpfs.
  const folder = mkdtempSync('/dev/shm/konverge-mysql-');
  const [data, bin, socket] = [join(folder, 'data'), join(folder, 'bin'), join(folder, 'socket')];
  // A server that starts deletes the temporary tables that it finds in its tmpdir.
  const common = [
    `--datadir=${data}`,
    `--tmpdir=${folder}`,
    '--innodb-flush-log-at-trx-commit=0',
    '--sync-binlog=0',
    ...flags,
    ...settings,
  ];
  cpSync(template, data, { recursive: true });

  // A host has only the client of its own server. This wrapper records its arguments.
  mkdirSync(bin);
  const wrapper = `#!/bin/sh\nprintf '%s\\n' "$*" >>${data}/argv.log\nexec ${client} "$@"\n`;
  writeFileSync(join(bin, name), wrapper, { mode: 0o755 });
  for (const program of ['dash', 'sh', 'busybox', 'awk', 'grep', 'ls', 'sed', 'timeout'])
    symlinkSync(`/usr/bin/${program}`, join(bin, program));

  const logs = ['--log-bin=binlog', '--general-log', '--general-log-file=general.log', `--log-error=${data}/error.log`];
  const raw = flavor === 'MariaDB' ? [] : ['--log-raw'];
  const port = hasPort ? await findFreePort() : undefined;
  const network = port === undefined ? ['--skip-networking'] : ['--bind-address=127.0.0.1', `--port=${port}`];
  const listen = ['--user=root', `--socket=${socket}`, ...network, '--server-id=1'];

  /** Runs SQL as root, and rejects with the client's error. With a login, only that can fail, and SQL errors are ignored. */
  async function sql(
    statements: string,
    login?: { readonly user: string; readonly password: string; readonly overTcp?: boolean },
  ): Promise<string> {
    const args = [
      '--no-defaults',
      ...(login?.overTcp === true ? ['--host=127.0.0.1', `--port=${port}`] : [`--socket=${socket}`]),
      `--user=${login?.user ?? 'root'}`,
      '--batch',
      '--skip-column-names',
      '--binary-mode',
      '--default-character-set=utf8mb4',
    ];
    const { code, stdout, stderr } = await runOn(
      'dash',
      sh`exec ${client} ${login === undefined ? args : [...args, '--force']}`,
      { env: { HOME: folder, ...(login !== undefined && { MYSQL_PWD: login.password }) } },
      statements,
    );
    if (code !== 0) throw new Error(`${name} failed (exit ${code}): ${stderr.toString()}`);
    return stdout.toString().trim();
  }

  async function start() {
    const child = spawn(server, ['--no-defaults', ...common, ...listen, ...logs, ...raw], { stdio: 'ignore' });
    const exited = once(child, 'exit');
    while (!existsSync(socket) || (await sql('SELECT 1').catch(() => '')) === '') {
      if (child.exitCode !== null)
        throw new Error(`${flavor} did not start:\n${readFileSync(`${data}/error.log`, 'utf8')}`);
      await setTimeout(100);
    }
    return async (signal: NodeJS.Signals): Promise<void> => {
      child.kill(signal);
      await exited;
    };
  }
  let end = await start().catch((error: unknown) => {
    rmSync(folder, { recursive: true, force: true });
    throw error;
  });

  return {
    flavor,
    folder,
    /** The directory of the client. */
    programs: dirname(client),
    socket,
    sql,
    /** For `sessionOn` and `converge`. */
    environment: { env: { PATH: bin, HOME: folder } },
    /** The general log, the error log, the binary log and the arguments of each client that a script has started. */
    readLogs: (): Buffer =>
      Buffer.concat(
        readdirSync(data)
          .filter((file) => /\.log$|^binlog\./.test(file))
          .map((file) => readFileSync(join(data, file))),
      ),
    async restart(): Promise<void> {
      await end('SIGTERM');
      end = await start();
    },
    async stop(): Promise<void> {
      await end('SIGKILL');
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** Starts a MariaDB for one test, and makes it the default server of the sandbox's client. */
export async function addMariadb(box: Sandbox): Promise<void> {
  const server = await startMysql('MariaDB');
  onTestFinished(() => server.stop());
  await box.put('/etc/mysql/my.cnf', `[client]\nsocket=${server.socket}\n`);
}
