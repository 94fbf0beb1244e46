// Real PostgreSQL servers in a sandbox: Debian's, and conda-forge's 18.

import { randomInt } from 'node:crypto';
import { onTestFinished } from 'vitest';
import { type AnyResource, sh } from '../../../lib/index.ts';
import { expectChanges } from '../../lib/resources/interrupt.ts';
import type { Machine } from '../../lib/resources/machine.ts';
import { machine } from '../../lib/resources/machine.ts';
import { machineWithOwnNetwork } from '../../lib/resources/own-network.ts';
import { condaEnvironment } from '../../support/conda.ts';
import { debianPrograms, postgresData } from '../../support/postgres-server.ts';
import { requireTier } from '../../support/require-tier.ts';
import { type RunEnvironment, runOn } from '../../support/resource-harness.ts';

export const builds = ['Debian', 'conda-forge'] as const;
export type Build = (typeof builds)[number];

function programsOf(build: Build): string {
  requireTier('servers', 'PostgreSQL');
  if (build === 'Debian') return debianPrograms();
  // The user postgres must be able to read it.
  return `${condaEnvironment('postgresql-18', ['postgresql=18'], '/usr/lib/konverge-test')}/bin`;
}

export interface Login {
  readonly user: string;
  readonly password: string;
  readonly database?: string;
  /** Default: 127.0.0.1. */
  readonly address?: string;
  readonly sslmode?: string;
}

interface Clients {
  /** Runs SQL as the superuser. */
  sql(text: string, database?: string): Promise<string>;
  /** Logs in over TCP with a password, and runs the SQL. Returns the output with the errors, and goes on after one. */
  logIn(login: Login, text?: string): Promise<string>;
}

export interface RunningServer extends Machine, Clients {
  readonly port: number;
  readonly logFile: string;
  restart(): Promise<unknown>;
}

export interface Server extends RunningServer {
  readonly programs: string;
  control(...args: readonly string[]): Promise<string>;
}

export const dataDir = '/srv/pg/data';
export const logFile = '/srv/pg/log';

/**
 * Starts a server that logs every statement. The machine's psql is that of the server, and uses it by default.
 *
 * The server is none of Debian's clusters. Without `hasClusterTools`, the machine lacks pg_lsclusters, as other systems do.
 * It would list nothing before each query, and take longer than the query.
 */
export async function startServer(
  build: Build = 'Debian',
  encoding = 'UTF8',
  { hasClusterTools = false } = {},
): Promise<Server> {
  const programs = programsOf(build);
  const data = await postgresData(programs, ['-E', encoding, '--auth-local=peer', '--auth-host=scram-sha-256']);
  // conda-forge's psql looks for the socket in /tmp, which all sandboxes share.
  const port = randomInt(20_000, 60_000);
  const box = await machineWithOwnNetwork();
  const { path = [], env } = box.environment;
  const environment = { ...box.environment, path: [...path, programs], env: { ...env, PGPORT: String(port) } };
  const host = await machine('dash', { ...box, environment });

  const control = (...args: readonly string[]) =>
    host.sh(sh`runuser -u postgres -- pg_ctl -s -D ${dataDir} -l ${logFile} ${args}`);
  await host.sh(sh`chmod 755 /run /srv; install -d -o postgres /run/postgresql /srv/pg; rm -rf /etc/postgresql/*
cp -a ${data} ${dataDir}
printf '%s\n' 'fsync = off' 'log_statement = all' >>${dataDir}/postgresql.conf`);
  if (!hasClusterTools) await host.sh(sh`mount --bind /dev/null /usr/bin/pg_lsclusters`);
  await control('start');
  onTestFinished(async () => {
    await control('stop', '-m', 'immediate').catch(() => '');
  });

  return {
    ...host,
    ...clientsOf(programs, environment),
    port,
    programs,
    logFile,
    control,
    restart: () => control('restart'),
  };
}

/** Like `expectChanges`. The last change names the server. */
export const expectServerChanges = (server: Server, resource: AnyResource, changes: readonly string[]): Promise<void> =>
  expectChanges(server, resource, [...changes, `server port ${server.port}`]);

/** The environment's PGPORT selects the server. Debian's wrapper for psql is slow, so this takes the one in `programs`. */
export function clientsOf(programs: string, environment: RunEnvironment): Clients {
  const client = sh`${programs}/psql -X -qAt`;
  return {
    async sql(text, database = 'postgres') {
      const script = sh`PGCLIENTENCODING=UTF8 PGDATABASE=${database} runuser -u postgres -- ${client} -v ON_ERROR_STOP=1`;
      const { code, stdout, stderr } = await runOn('dash', script, environment, text);
      if (code !== 0) throw new Error(`${text}: ${stderr.toString()}`);
      return stdout.toString().trim();
    },
    async logIn(
      { user, password, database = 'postgres', address = '127.0.0.1', sslmode = 'prefer' },
      text = "SELECT 'logged in'",
    ) {
      const variables = {
        PGUSER: user,
        PGPASSWORD: password,
        PGDATABASE: database,
        PGSSLMODE: sslmode,
        PGCLIENTENCODING: 'UTF8',
      };
      const login = { ...environment, env: { ...environment.env, ...variables } };
      return (await runOn('dash', sh`${client} -w -h ${address} 2>&1`, login, text)).stdout.toString().trim();
    },
  };
}
