// The real servers behind one interface, each in a sandbox with an empty database `shop`.

import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as my from '../../../entries/mysql.ts';
import * as pg from '../../../entries/postgres.ts';
import { fakeHosts } from '../../../entries/testing.ts';
import { type AnyResource, secret, sh, tasks } from '../../../lib/index.ts';
import { host as inventoryHost } from '../../../lib/testing/hosts.ts';
import { type Machine, machine } from '../../lib/resources/machine.ts';
import { type Flavor, type MysqlServer, startMysql } from '../../support/mysql-server.ts';
import { runOn, tempDir } from '../../support/resource-harness.ts';
import { hostWith } from '../mysql/host.ts';
import { type Build, startServer } from '../postgres/server.ts';

export const servers = ['PostgreSQL', 'PostgreSQL 18', 'MariaDB', 'MySQL 8.4'] as const;
export type ServerName = (typeof servers)[number];

const password = secret('pw7f3a');

async function openPostgres(build: Build) {
  const server = await startServer(build);
  await server.sql('CREATE USER shop');
  const create = (name: string, owner = 'shop') =>
    server.sql(`DROP DATABASE IF EXISTS ${name}; CREATE DATABASE ${name} OWNER ${owner};`);

  return {
    isPostgres: true,
    box: server as Machine,
    client: `${server.programs}/psql`,
    /** Runs the SQL in its next argument. */
    runSql: sh`runuser -u postgres -- psql -p ${server.port} -c`,
    table: 'konverge.migrations',
    sleep: 'SELECT pg_sleep(1)',
    create,
    sql: (text: string, database = 'shop') => server.sql(text, database),
    database: (name: string, options = {}): AnyResource => pg.postgresDatabase(name, { owner: 'shop', ...options }),
    user: (name: string, options = {}): AnyResource => pg.postgresUser(name, { password, ...options }),
    grant: (name: string, database: string): AnyResource => pg.postgresGrant(name, { database, access: 'read' }),
    migrations: (options, name = 'shop') => pg.postgresMigrations(name, options),
    restore: (options, name = 'shop') => pg.postgresRestore(name, options),
    dump: (options, name = 'shop') => pg.postgresDump(name, options),
  };
}

/** These take seconds to start, so the tests of a file share them. */
const running = new Map<Flavor, Promise<MysqlServer>>();

/** For `afterAll` in each test file. Files share this module, so a hook here would serve only the first of a worker. */
export async function stopServers(): Promise<void> {
  const started = [...running.values()];
  running.clear();
  await Promise.all(started.map(async (server) => (await server).stop()));
}

async function openMysql(flavor: Flavor): ReturnType<typeof openPostgres> {
  const server = await running.getOrInsertComputed(flavor, () => startMysql(flavor));
  const box = await machine();
  await box.put('/etc/mysql/my.cnf', '');
  if (flavor !== 'MariaDB') {
    await box.stub('mariadb', `exec ${server.programs}/mysql "$@"`);
    await box.stub('mariadb-dump', `exec ${server.programs}/mysqldump "$@"`);
  }
  const { socket } = server;

  return {
    isPostgres: false,
    box,
    client: `${server.programs}/${flavor === 'MariaDB' ? 'mariadb' : 'mysql'}`,
    runSql: sh`mariadb --socket ${socket} -e`,
    table: 'konverge_migrations',
    sleep: 'DO SLEEP(1)',
    create: (name) => server.sql(`DROP DATABASE IF EXISTS ${name}; CREATE DATABASE ${name};`),
    sql: (text, database = 'shop') => server.sql(`USE ${database}; ${text}`),
    database: (name, options) => my.mysqlDatabase(name, { socket, ...options }),
    user: (name, options) => my.mysqlUser(name, { socket, password, ...options }),
    grant: (name, database) => my.mysqlGrant(name, { socket, database, privileges: ['SELECT'] }),
    migrations: (options, name = 'shop') => my.mysqlMigrations(name, { socket, ...options }),
    restore: (options, name = 'shop') => my.mysqlRestore(name, { socket, ...options }),
    dump: (options, name = 'shop') => my.mysqlDump(name, { socket, ...options }),
  };
}

/** Returns the command of the service that the resources write, as systemd reads it. */
async function commandOf(resources: readonly AnyResource[]): Promise<string> {
  const fake = fakeHosts({ hosts: [inventoryHost('db1', '192.0.2.11')], state: {} });
  const { appliedChanges } = await fake.run(
    tasks('dump', ({ ensure }) => ensure(resources)),
    'db1',
  );
  const written = appliedChanges.flatMap(({ ran }) => ran.map(({ stdin }) => stdin)).join('\n');
  const [, quoted = ''] = /^ExecStart=:\/bin\/sh -c (".*")$/m.exec(written) ?? [];
  return JSON.parse(quoted.replaceAll('%%', '%'));
}

export const products = 'CREATE TABLE p (id int PRIMARY KEY, price int);\nINSERT INTO p VALUES (1, 5);';
export const cents = 'UPDATE p SET price = price * 100';

export async function open(name: ServerName) {
  const server =
    name === 'MariaDB' || name === 'MySQL 8.4'
      ? await openMysql(name)
      : await openPostgres(name === 'PostgreSQL' ? 'Debian' : 'conda-forge');
  await server.create('shop');
  const from = join(await tempDir(), 'migrations');
  const { environment } = server.box;
  const host = hostWith(environment);
  const list = async (resources: readonly AnyResource[], check: boolean) =>
    (await host.run(resources, check))
      .filter(({ isDetail }) => isDetail !== true)
      .map(({ path, dependsOn }) => (dependsOn === undefined ? path : `${path}?`));

  return {
    ...server,
    run: (...resources: readonly AnyResource[]) => list(resources, false),
    /** A change that depends on an earlier step ends with `?`. */
    check: (...resources: readonly AnyResource[]) => list(resources, true),
    /** Replaces the files of the migrations, and returns their resource. */
    declare: (files: Readonly<Record<string, string>>, options = {}, database = 'shop') => {
      rmSync(from, { recursive: true, force: true });
      mkdirSync(from);
      for (const [file, sql] of Object.entries(files)) writeFileSync(join(from, `${file}.sql`), sql);
      return server.migrations({ from, ...options }, database);
    },
    runJob: async (resources: readonly AnyResource[]) => {
      const { code, stderr } = await runOn('dash', sh`sh -c ${await commandOf(resources)}`, environment);
      return { code, said: stderr.toString() };
    },
  };
}
