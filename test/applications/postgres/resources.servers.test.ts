import { expect, test } from 'vitest';
import {
  postgresDatabase,
  postgresDatabaseAbsent,
  postgresExtension,
  postgresExtensionAbsent,
  postgresGrant,
  postgresGrantAbsent,
  postgresUser,
  postgresUserAbsent,
} from '../../../entries/postgres.ts';
import { ensureAll } from '../../../lib/engine/ensure.ts';
import { type AnyResource, command, secret, sh } from '../../../lib/index.ts';
import { converge, sessionOn } from '../../support/resource-harness.ts';
import { expectHistoriesToMatch } from './sequences.ts';
import { builds, dataDir, expectServerChanges, logFile, type Server, startServer } from './server.ts';

const password = "it's $ecret";
const shop = { user: 'shop', password, database: 'shop' };
const reports = { ...shop, user: 'reports' };
const read = { database: 'shop', access: 'read', futureTablesOf: 'shop' } as const;

const declareShop = () => [
  postgresUser('shop', { password: secret(password) }),
  postgresUser('reports', { password: secret(password) }),
  postgresDatabase('shop', { owner: 'shop' }),
  postgresExtension('pg_trgm', { database: 'shop' }),
  postgresGrant('reports', read),
];

const dryRun = (server: Server, resource: AnyResource, changed: readonly AnyResource[] = []) =>
  converge('dash', resource, { ...server.environment, check: true, changed });

test.each(builds)('%s: generated declarations give real logins exactly their privileges', async (build) => {
  await expectHistoriesToMatch(await startServer(build), 1);
});

test.each(builds)('%s: passwords', async (build) => {
  const server = await startServer(build);
  const declare = (text: string) => postgresUser('ada', { password: secret(text) });
  await server.ensure(postgresUser('ada'));

  // The server hashes each, so this compares our SASLprep with its own.
  for (const text of [
    'plain',
    'a\u00a0b',
    'e\u0301\ufb01',
    'a\u00adb',
    '\u00ad',
    '❤️🔑',
    'a\t\u00a0',
    'שלום1',
    'ＡＢ家',
  ]) {
    await server.sql(`ALTER ROLE ada PASSWORD '${text}'`);
    expect([text, await server.check(declare(text))]).toEqual([text, []]);
  }

  await server.sql(`SET password_encryption = md5; ALTER ROLE ada PASSWORD 'first'`);
  expect(await server.logIn({ user: 'ada', password: 'first' })).toMatch('authentication failed');
  await expectServerChanges(server, declare('first'), ['replace the MD5 password']);
  expect(await server.logIn({ user: 'ada', password: 'first' })).toBe('logged in');

  await expectServerChanges(server, declare('second'), ['set password']);
  expect(await server.logIn({ user: 'ada', password: 'first' })).toMatch('authentication failed');

  await expectServerChanges(server, postgresUser('ada', { replication: true, superuser: true }), [
    'replication false true',
    'superuser false true',
  ]);
  await expectServerChanges(server, postgresUser('ada', { replication: true }), ['superuser true false']);
  const attributes = 'SELECT rolreplication, rolsuper FROM pg_roles WHERE rolname = user';
  expect(await server.logIn({ user: 'ada', password: 'second' }, attributes)).toBe('t|f');
});

test.each(builds)('%s: grants', async (build) => {
  const server = await startServer(build);
  for (const resource of declareShop()) await server.ensure(resource);
  expect(await server.logIn(shop, 'CREATE TABLE orders (id serial); CREATE VIEW latest AS TABLE orders;')).toBe('');
  expect(await server.logIn(reports, 'SELECT count(*) FROM orders, latest, orders_id_seq')).toBe('0');
  expect(await server.check(postgresGrant('reports', read))).toEqual([]);

  // `all` includes MAINTAIN where the server has it, and tables in public.
  const all = postgresGrant('reports', { database: 'shop', access: 'all' });
  expect((await server.ensure(all)).join().includes('MAINTAIN')).toBe(
    Number(await server.sql('SHOW server_version_num')) >= 170_000,
  );
  expect(await server.logIn(reports, 'CREATE TABLE own (id int)')).toBe('');
  expect(await server.check(all)).toEqual([]);

  // A downgrade is one transaction. It never revokes what the user keeps or owns.
  await server.sh(sh`: >${logFile}`);
  await server.ensure(postgresGrant('reports', read));
  const statements = await server.sh(sh`grep -aoE 'statement: (BEGIN|COMMIT|REVOKE .*)' ${logFile}`);
  expect(statements).toMatch(/^statement: BEGIN\n(statement: REVOKE .*\n)+statement: COMMIT$/);
  expect(statements).not.toMatch(/SELECT|own/);
  expect(await server.logIn(reports, 'INSERT INTO own VALUES (1)')).toBe('');

  // A privilege from another grantor.
  await server.sql(
    'CREATE ROLE lead; GRANT DELETE ON orders TO lead WITH GRANT OPTION; SET ROLE lead; GRANT DELETE ON orders TO reports',
    'shop',
  );
  expect(await server.logIn(reports, 'DELETE FROM orders')).toBe('');
  await expectServerChanges(server, postgresGrant('reports', read), ['revoke DELETE on table public.orders']);
  expect(await server.logIn(reports, 'DELETE FROM orders')).toMatch('permission denied');

  // CONNECT stays until the grant of the last schema is gone.
  await server.sql('REVOKE CONNECT ON DATABASE shop FROM PUBLIC; CREATE SCHEMA archive', 'shop');
  await server.ensure(postgresGrant('reports', { ...read, schema: 'archive' }));
  await server.ensure(postgresGrantAbsent('reports', { database: 'shop' }));
  expect(await server.logIn(reports, 'TABLE orders')).toMatch('permission denied for table');
  await server.ensure(postgresGrantAbsent('reports', { database: 'shop', schema: 'archive' }));
  expect(await server.logIn(reports)).toMatch('permission denied for database');

  await expect(server.ensure(postgresUserAbsent('reports'))).rejects.toThrow(
    'objects or privileges in the database shop',
  );
  expect(await server.sql('TABLE own', 'shop')).toBe('1');
});

test('databases and extensions', async () => {
  const server = await startServer('Debian', 'SQL_ASCII');
  await server.ensure(postgresUser('ü', { password: secret(password) }));

  await expectServerChanges(server, postgresDatabase('shop'), ['create database', 'encoding UTF8']);
  await server.sql('CREATE TABLE orders AS SELECT 1; ALTER TABLE orders OWNER TO "ü"', 'shop');
  await expectServerChanges(server, postgresDatabase('shop', { owner: 'ü', encoding: 'utf-8' }), ['owner postgres ü']);
  await expect(server.ensure(postgresDatabase('shop', { encoding: 'LATIN1' }))).rejects.toThrow(
    'has the encoding UTF8',
  );
  await expect(server.ensure(postgresDatabase('new', { encoding: 'UTF9' }))).rejects.toThrow('no encoding UTF9');
  expect(await server.sql('TABLE orders', 'shop')).toBe('1');

  // The name of a user is the same in a database with another encoding.
  await server.ensure(postgresDatabase('old', { encoding: 'LATIN1' }));
  await server.sql('CREATE TABLE "größe" AS SELECT 7 AS n; CREATE VIEW size AS TABLE "größe"', 'old');
  await server.ensure(postgresGrant('ü', { database: 'old', access: 'read' }));
  expect(await server.logIn({ user: 'ü', password, database: 'old' }, 'TABLE "größe"')).toBe('7');

  // The settings of a database do not reach our session.
  await server.sql(`ALTER DATABASE shop SET default_transaction_read_only = on; ALTER DATABASE shop SET role = "ü"`);
  const inShop = { database: 'shop' };
  await expectServerChanges(server, postgresExtension('pg_buffercache', inShop), ['create extension']);
  await server.sql('ALTER DATABASE shop RESET ALL');
  await server.sql('CREATE VIEW buffers AS TABLE public.pg_buffercache', 'shop');
  await expect(server.ensure(postgresExtensionAbsent('pg_buffercache', inShop))).rejects.toMatchObject({
    code: 'CommandFailed',
  });
  await server.sql('DROP VIEW buffers', 'shop');
  await expectServerChanges(server, postgresExtensionAbsent('pg_buffercache', inShop), ['drop extension']);
  await expect(server.ensure(postgresExtension('nothing', inShop))).rejects.toThrow('not installed on the host');

  await server.sql('ALTER DATABASE shop ALLOW_CONNECTIONS false');
  await expect(dryRun(server, postgresExtensionAbsent('plpgsql', inShop))).rejects.toThrow('not currently accepting');

  await expectServerChanges(server, postgresDatabaseAbsent('shop'), ['drop database with its data']);
  expect(await server.check(postgresExtensionAbsent('plpgsql', inShop))).toEqual([]);
  expect(await server.check(postgresGrantAbsent('ü', inShop))).toEqual([]);
});

test('a dry run, one round trip, a server that is down, and a standby', async () => {
  const server = await startServer('Debian', 'UTF8', { hasClusterTools: true });
  const resources = declareShop();
  const [, , database] = resources;
  const grant = postgresGrant('reports', read);

  // What is missing is certain after its own resource, possible after a command, and otherwise an error.
  const changes = [{ path: 'grant read access' }, { path: 'server', to: `port ${server.port}`, isDetail: true }];
  const missing = 'the database shop does not exist, and nothing earlier declares it';
  const restore = command('restore', { run: sh`true`, unless: sh`false` });
  expect(await dryRun(server, grant, resources)).toEqual(changes);
  expect(await dryRun(server, grant, [restore, ...resources.slice(0, 2)])).toEqual(
    changes.map((change) => ({ ...change, dependsOn: `command restore, because ${missing}` })),
  );
  await expect(dryRun(server, grant, resources.slice(0, 2))).rejects.toThrow(missing);
  await expect(dryRun(server, database)).rejects.toThrow('the user shop does not exist');
  await expect(server.ensure(database)).rejects.toThrow('the user shop does not exist');

  for (const resource of resources) await server.ensure(resource);
  const session = sessionOn('dash', server.environment);
  const ignore = () => {};
  const context = { session, probe: (scripts) => session.run(scripts), check: false, changed: new Set() };
  const outcomes = await ensureAll({ ...context, throwIfInterrupted: ignore, report: ignore }, resources);
  expect([outcomes.map(({ status }) => status), session.trips]).toEqual([resources.map(() => 'ok'), 1]);

  const unknown = [{ path: expect.any(String), dependsOn: expect.stringMatching(/gives no answer: psql: error/) }];
  expect(await server.check(postgresUser('shop', { port: server.port }))).toEqual([]);
  expect(await dryRun(server, postgresUser('shop', { port: 1 }))).toEqual(unknown);

  await server.control('stop');
  for (const resource of [...resources, postgresDatabaseAbsent('shop'), postgresUserAbsent('shop')]) {
    expect(await dryRun(server, resource)).toEqual(unknown);
    await expect(server.ensure(resource)).rejects.toThrow('PostgreSQL gives no answer');
  }

  await server.sh(sh`touch ${dataDir}/standby.signal`);
  await server.control('start');
  expect(await server.sql('SELECT pg_is_in_recovery()')).toBe('t');
  for (const resource of resources) expect(await server.ensure(resource)).toEqual([]);
  await expect(dryRun(server, postgresUser('ada'))).rejects.toThrow(
    'the server is a standby, and differs: create user',
  );
});
