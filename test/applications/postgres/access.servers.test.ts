import { expect, test } from 'vitest';
import * as k from '../../../entries/postgres.ts';
import { type AnyResource, secret, sh, tasks } from '../../../lib/index.ts';
import { machine } from '../../lib/resources/machine.ts';
import { engineOn } from '../../lib/resources/services/daemons.ts';
import { converge } from '../../support/resource-harness.ts';
import { builds, expectServerChanges, startServer } from './server.ts';

const password = 'example password';
const as = (user: string) => ({ user, password, database: 'shop' });
const declareUser = (name: string, options: k.PostgresUserOptions = {}) =>
  k.postgresUser(name, { password: secret(password), ...options });

test.each(builds)('%s: memberships, and the rights of a user that konverge has created', async (build) => {
  const server = await startServer(build);
  await server.ensure(k.postgresUser('owners', { login: false }));
  await server.ensure(k.postgresDatabase('shop', { owner: 'owners' }));
  await server.sql('CREATE ROLE team; CREATE ROLE admins IN ROLE postgres; CREATE USER old SUPERUSER IN ROLE admins');

  const member = declareUser('ada', { memberOf: 'owners' });
  await expectServerChanges(server, member, ['create user', 'set password', 'add to the role owners']);
  expect(await server.logIn(as('ada'), 'CREATE TABLE orders ()')).toBe('');

  // Without memberOf, only a membership that gives rights on the whole server is drift.
  await server.sql('ALTER ROLE ada SUPERUSER CREATEROLE; GRANT team, admins, pg_read_all_data TO ada');
  expect((await server.ensure(declareUser('ada'))).toSorted()).toEqual([
    'createrole true false',
    'remove from the role admins',
    'remove from the role pg_read_all_data',
    `server port ${server.port}`,
    'superuser true false',
  ]);
  await expectServerChanges(server, declareUser('ada', { memberOf: ['team'], createrole: true }), [
    'createrole false true',
    'remove from the role owners',
  ]);
  expect(await server.logIn(as('ada'))).toMatch('permission denied for database');

  // From version 16, the creator of a role has a grant for it.
  expect(await server.logIn({ user: 'ada', password }, 'CREATE ROLE made')).toBe('');
  expect(await server.check(declareUser('ada', { memberOf: 'team', createrole: true }))).toEqual([]);
  expect(await server.check(k.postgresUser('old'))).toEqual([]);

  await server.sql("ALTER ROLE ada VALID UNTIL '2001-01-01'");
  expect(await server.finalFaults(declareUser('ada'))).toEqual([
    'postgres-login-blocked: ada cannot log in, because its password has expired',
  ]);
});

test.each(builds)("%s: a new owner gets the former one's objects in this database only", async (build) => {
  const server = await startServer(build);
  for (const name of ['o1', 'o2']) await server.ensure(declareUser(name));
  for (const name of ['shop', 'blog']) await server.ensure(k.postgresDatabase(name, { owner: 'o1' }));
  const objects = `CREATE EXTENSION citext; CREATE SCHEMA app; CREATE SEQUENCE numbers; CREATE TYPE size AS ENUM ('s');
CREATE TABLE app.orders (id serial PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY); CREATE TABLE parts (n int) PARTITION BY LIST (n);
CREATE VIEW latest AS TABLE app.orders; CREATE DOMAIN price AS int; CREATE TYPE pair AS (a int); CREATE TYPE span AS RANGE (subtype = int);
CREATE FUNCTION one(int) RETURNS int RETURN 1; CREATE STATISTICS both_columns ON id, n FROM app.orders; SELECT FROM lo_create(7);
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO o2;`;
  expect(await server.logIn(as('o1'), objects)).toBe('');
  await server.sql('CREATE TABLE audit ()', 'shop');

  await expect(server.ensure(k.postgresDatabase('shop', { owner: 'o2' }))).rejects.toThrow(
    /former owner o1 has objects .* 2 tables, .*view public.latest \[postgres-owner-has-objects\]/,
  );
  const transfer = k.postgresDatabase('shop', { owner: 'o2', transferObjects: true });
  expect(await server.ensure(transfer)).toEqual(expect.arrayContaining(['owner o1 o2', 'transfer schema app']));

  const migration = `INSERT INTO app.orders DEFAULT VALUES; DROP VIEW latest; DROP SCHEMA app CASCADE; DROP TABLE parts;
DROP SEQUENCE numbers; DROP TYPE size, price, pair, span; DROP FUNCTION one; SELECT FROM lo_unlink(7);`;
  expect(await server.logIn(as('o2'), migration)).not.toMatch(/ERROR|FATAL/);
  expect(await server.logIn(as('o1'))).toMatch('permission denied for database');
  const owners = `SELECT datdba::regrole FROM pg_database WHERE datname = 'blog';
SELECT extowner::regrole FROM pg_extension WHERE extname = 'citext'; SELECT relowner::regrole FROM pg_class WHERE relname = 'audit'`;
  expect(await server.sql(owners, 'shop')).toBe('o1\no1\npostgres');

  // A superuser's extension is no obstacle, and its tables are never moved.
  await server.ensure(k.postgresDatabase('wiki'));
  await server.sql('CREATE EXTENSION pg_buffercache; CREATE TABLE pages ()', 'wiki');
  const wiki = k.postgresDatabase('wiki', { owner: 'o2', transferObjects: true });
  await expect(server.ensure(wiki)).rejects.toThrow('could not use: table public.pages [');
  await server.sql('ALTER TABLE pages OWNER TO o2', 'wiki');
  await expectServerChanges(server, wiki, ['owner postgres o2']);
});

test('a creation that was interrupted is finished, and a new database has the collation of template1', async () => {
  const server = await startServer();
  await server.ensure(declareUser('ada'));
  await server.sql('CREATE DATABASE shop ALLOW_CONNECTIONS false CONNECTION LIMIT 987654321');
  await expectServerChanges(server, k.postgresDatabase('shop'), ['finish the creation']);
  expect(await server.logIn(as('ada'))).toMatch('permission denied for database');

  await server.sql(`ALTER DATABASE template1 IS_TEMPLATE false; DROP DATABASE template1;
CREATE DATABASE template1 TEMPLATE template0 LOCALE 'C.UTF-8' IS_TEMPLATE true`);
  await server.ensure(k.postgresDatabase('blog', { encoding: 'UTF8' }));
  expect(await server.sql("SELECT datcollate FROM pg_database WHERE datname = 'blog'")).toBe('C.UTF-8');
});

test('a grant covers more views than version 18 has locks, and PUBLIC must not exceed it', async () => {
  const server = await startServer('conda-forge');
  await server.sql('ALTER SYSTEM SET max_locks_per_transaction = 10; ALTER SYSTEM SET max_connections = 5');
  await server.control('restart');
  await server.ensure(declareUser('ada'));
  await server.ensure(k.postgresDatabase('shop'));
  const createViews = `DO $$ BEGIN FOR n IN 1..4000 LOOP EXECUTE format('CREATE VIEW v%s AS SELECT 1', n); COMMIT; END LOOP; END $$`;
  await server.sql(createViews, 'shop');
  const oneByOne = `BEGIN; SELECT format('GRANT SELECT ON v%s TO ada', generate_series(1, 4000)) \\gexec`;
  await expect(server.sql(oneByOne, 'shop')).rejects.toThrow('out of shared memory');

  const read = k.postgresGrant('ada', { database: 'shop', access: 'read' });
  expect(await server.ensure(read)).toContain('grant SELECT on 4000 tables');
  expect(await server.logIn(as('ada'), 'TABLE v4000')).toBe('1');

  await server.sql('GRANT SELECT, DELETE ON v1 TO PUBLIC', 'shop');
  expect(await server.finalFaults(read)).toEqual([
    'postgres-grant-exceeded: ada has more than read access, because PUBLIC has DELETE on public.v1',
  ]);
  expect(await server.ensure(k.postgresGrantAbsent('ada', { database: 'shop' }))).toContain(
    'revoke SELECT on 4000 tables',
  );
});

test('leftovers are asked of the server', async () => {
  const server = await startServer();
  const { hosts } = engineOn(server);
  async function listLeftovers(...resources: readonly AnyResource[]) {
    const step = tasks('shop', ({ ensure }) => ensure(resources));
    const { undeclared = [] } = await hosts.run(step, 'web1', { playbook: 'site' });
    return undeclared.map(({ kind, name, keepReason }) => [`${kind} ${name}`, keepReason]);
  }

  const odd = 'a "b" on c.d at port 1';
  await server.sql('CREATE USER old');
  await listLeftovers(
    ...['old', odd].map((name) => k.postgresUser(name)),
    k.postgresDatabase('shop'),
    k.postgresExtension('citext', { database: 'shop' }),
    k.postgresGrant(odd, { database: 'shop', access: 'read' }),
  );
  expect(await listLeftovers()).toEqual([
    [`postgresGrant ${JSON.stringify(odd)} on shop.public`, undefined],
    ['postgresExtension citext in shop', undefined],
    ['postgresDatabase shop', undefined],
    [`postgresUser ${JSON.stringify(odd)}`, undefined],
    ['postgresUser old', 'it was there before its first declaration'],
  ]);

  // A user that gains `port` is the same one.
  await server.sql(`DROP DATABASE shop; DROP USER "${odd.replaceAll('"', '""')}"`);
  expect(await listLeftovers(k.postgresUser('old', { port: server.port }))).toEqual([]);
});

test('a dry run says that PostgreSQL is not installed yet', async () => {
  const host = await machine();
  await host.sh(sh`sed -i '/^postgres:/d' /etc/passwd`);
  const [change] = await converge('dash', k.postgresUser('ada'), { ...host.environment, check: true });
  expect(change?.dependsOn).toBe('PostgreSQL, which is not installed yet');
});
