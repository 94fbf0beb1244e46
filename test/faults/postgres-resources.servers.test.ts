/* evidence
needs: no lab
covers: [applications/postgres]
proves:
  PostgreSQL's resources with generated declarations, and compared with Ansible's modules: hosts without a cluster
*/

import { expect, test } from 'vitest';
import * as k from '../../entries/postgres.ts';
import { secret, sh } from '../../lib/index.ts';
import { startCluster } from '../applications/postgres/cluster.ts';
import { expectRoleHistoryToMatch } from '../applications/postgres/role-sequences.ts';
import { expectHistoriesToMatch } from '../applications/postgres/sequences.ts';
import { builds, type Server, startServer } from '../applications/postgres/server.ts';
import { installAnsibleWithCollections } from '../support/ansible.ts';

test.each(builds)('%s: many generated histories', async (build) => {
  await expectHistoriesToMatch(await startServer(build), 15);
});

test('many generated rules and settings on the second of two clusters', async () => {
  await expectRoleHistoryToMatch(await startCluster({ isSecond: true }), 25);
}, 1_200_000);

const password = "it's $ecret";
const inShop = { login_db: 'shop' };

const grant = (role: string, schema: string, tables: string, sequences: string) =>
  [
    { type: 'database', privs: 'CONNECT' },
    { type: 'schema', objs: 'public', privs: schema },
    { type: 'table', objs: 'ALL_IN_SCHEMA', privs: tables },
    { type: 'sequence', objs: 'ALL_IN_SCHEMA', privs: sequences },
    { type: 'default_privs', objs: 'TABLES', privs: tables, target_roles: 'shop', schema: 'public' },
    { type: 'default_privs', objs: 'SEQUENCES', privs: sequences, target_roles: 'shop', schema: 'public' },
  ].map((args) => ({ postgresql_privs: { ...inShop, role, ...args } }));

const users = ['shop', 'reports', 'jobs', 'admin'];
const tables = 'SET ROLE shop; CREATE TABLE orders (id serial); CREATE VIEW latest AS TABLE orders';
const access = { database: 'shop', futureTablesOf: 'shop' };

const stages = [
  {
    tasks: [
      ...users.map((name) => ({ postgresql_user: { name, password } })),
      { postgresql_user: { name: 'admin', role_attr_flags: 'CREATEDB,REPLICATION' } },
      { postgresql_db: { name: 'shop', owner: 'shop' } },
      { postgresql_db: { name: 'old', encoding: 'LATIN1', template: 'template0' } },
      // konverge closes a new database by itself.
      ...['shop', 'old'].map((name) => ({
        postgresql_privs: { login_db: name, role: 'PUBLIC', type: 'database', privs: 'CONNECT', state: 'absent' },
      })),
      { postgresql_ext: { ...inShop, name: 'pg_trgm' } },
    ],
    resources: () => [
      ...users.map((name) => k.postgresUser(name, { password: secret(password) })),
      k.postgresUser('admin', { createdb: true, replication: true }),
      k.postgresDatabase('shop', { owner: 'shop' }),
      k.postgresDatabase('old', { encoding: 'LATIN1' }),
      k.postgresExtension('pg_trgm', { database: 'shop' }),
    ],
  },
  {
    before: tables,
    tasks: [
      ...grant('reports', 'USAGE', 'SELECT', 'SELECT'),
      ...grant('admin', 'ALL', 'ALL', 'ALL'),
      { postgresql_user: { name: 'jobs', state: 'absent' } },
      { postgresql_db: { name: 'old', state: 'absent' } },
      { postgresql_ext: { ...inShop, name: 'pg_trgm', state: 'absent' } },
    ],
    resources: () => [
      k.postgresGrant('reports', { ...access, access: 'read' }),
      k.postgresGrant('admin', { ...access, access: 'all' }),
      k.postgresUserAbsent('jobs'),
      k.postgresDatabaseAbsent('old'),
      k.postgresExtensionAbsent('pg_trgm', { database: 'shop' }),
    ],
  },
];

const observe = (server: Server) =>
  server.sql(
    `SELECT rolname, rolcanlogin, rolcreatedb, rolreplication, rolsuper, rolinherit, left(rolpassword, 18) FROM pg_authid ORDER BY 1;
SELECT datname, datdba::regrole, encoding, datcollate, datacl FROM pg_database ORDER BY 1;
SELECT extname, extversion, extnamespace::regnamespace FROM pg_extension ORDER BY 1;
SELECT nspacl FROM pg_namespace WHERE nspname = 'public';
SELECT relname, relacl FROM pg_class WHERE relnamespace = 'public'::regnamespace ORDER BY 1;
SELECT defaclrole::regrole, defaclnamespace::regnamespace, defaclobjtype, defaclacl FROM pg_default_acl ORDER BY 3;`,
    'shop',
  );

test.each(builds)("%s: the common cases end as with Ansible's modules", async (build) => {
  const ansible = installAnsibleWithCollections();
  const [theirs, ours] = [await startServer(build), await startServer(build)];
  for (const server of [theirs, ours]) await server.sql("ALTER ROLE postgres PASSWORD 'admin'");

  for (const { before, tasks, resources } of stages) {
    if (before !== undefined) for (const server of [theirs, ours]) await server.sql(before, 'shop');

    const connection = { login_host: '127.0.0.1', login_port: theirs.port, login_password: 'admin' };
    const qualified = tasks
      .flatMap(Object.entries)
      .map(([name, args]) => ({ [`community.postgresql.${name}`]: { ...connection, ...args } }));
    // Debian's Python has the driver.
    const vars = { ansible_python_interpreter: '/usr/bin/python3', ansible_pipelining: true };
    await theirs.put(
      '/srv/play.json',
      JSON.stringify([{ hosts: 'localhost', gather_facts: false, vars, tasks: qualified }]),
    );
    await theirs.sh(sh`HOME=$MEMORY ANSIBLE_REMOTE_TEMP=$MEMORY LC_ALL=C.UTF-8 \
${ansible}/ansible-playbook /srv/play.json >/srv/play.log 2>&1 || { cat /srv/play.log >&2; exit 1; }`);

    // What Ansible has made needs no change.
    for (const resource of resources()) expect(await theirs.check(resource)).toEqual([]);
    for (const resource of resources()) expect(await ours.ensure(resource)).not.toEqual([]);
    expect(await observe(ours)).toBe(await observe(theirs));
  }
});
