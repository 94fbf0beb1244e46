import { type Cases, each, folder, type Item, loop, type ResourceCase, whole } from '../case.ts';

const oneServer = 'a host has one server';
const database = 'shop';
const password = 'password of the benchmark';

/** Sends statements for each item through one client. */
const psql = (sql: string, name = database): string =>
  `${loop(`echo "${sql}"`)} | runuser -u postgres -- psql -q -v ON_ERROR_STOP=1 ${name}`;
const mariadb = (sql: string, name = database): string => `${loop(`echo "${sql}"`)} | mariadb ${name}`;

const onPostgres = (setup = ''): Omit<ResourceCase, 'run'> => ({
  size: 10,
  needs: ['postgres'],
  setup: `runuser -u postgres -- createdb ${database}\n${setup}`,
});
const onMariadb = (setup = ''): Omit<ResourceCase, 'run'> => ({
  size: 10,
  needs: ['mariadb'],
  setup: `mariadb -e 'CREATE DATABASE ${database}'\n${setup}`,
});

const createDatabase = 'CREATE DATABASE $name;';
const createTable = 'CREATE TABLE $name (a int);';
const createRole = `CREATE USER $name PASSWORD '${password}';`;
const grantToRole = `GRANT CONNECT ON DATABASE ${database} TO $name; GRANT USAGE ON SCHEMA public TO $name;
GRANT SELECT ON ALL TABLES IN SCHEMA public TO $name;`;
const createAccount = `CREATE USER $name@localhost IDENTIFIED BY '${password}';`;
const grantToAccount = `GRANT SELECT ON ${database}.* TO $name@localhost;`;

const extensions = 'citext cube fuzzystrmatch hstore intarray ltree pg_trgm pgcrypto tablefunc unaccent'.split(' ');
const extensionOf = ({ i }: Item): string => String(extensions[i - 1]);
const addExtensions = each((k, item) => k.postgresExtension(extensionOf(item), { database }));

const migrations = {
  size: 20,
  files: (items: readonly Item[]) =>
    Object.fromEntries(items.map(({ i, name }) => [`files/input/${i}-${name}.sql`, `CREATE TABLE ${name} (a int);\n`])),
};
const dump = `${folder}/dump`;
const schedule = (directory: string) => ({ directory, onCalendar: 'yearly' });

export const databaseCases: Cases = {
  postgres: {
    ...onPostgres(),
    size: oneServer,
    run: (k, { use }) => use(k.postgres({ settings: { work_mem: '8MB' } })),
  },
  'postgresUser: target': {
    ...onPostgres(),
    size: 20,
    run: each((k, { name }) => [
      k.postgresUser(name, { password: k.secret(password) }),
      k.postgresGrant(name, { database, access: 'read' }),
    ]),
    bare: psql(createRole + grantToRole),
  },
  postgresUserAbsent: {
    ...onPostgres(psql(createRole)),
    run: each((k, { name }) => k.postgresUserAbsent(name)),
    bare: psql('DROP USER $name;'),
  },
  postgresGrant: {
    ...onPostgres(psql(createRole)),
    run: each((k, { name }) => k.postgresGrant(name, { database, access: 'read' })),
    bare: psql(grantToRole),
  },
  postgresGrantAbsent: {
    ...onPostgres(psql(createRole + grantToRole)),
    run: each((k, { name }) => k.postgresGrantAbsent(name, { database })),
  },
  postgresDatabase: {
    ...onPostgres(),
    run: each((k, { name }) => k.postgresDatabase(name)),
    bare: psql(createDatabase),
  },
  postgresDatabaseAbsent: {
    ...onPostgres(psql(createDatabase)),
    run: each((k, { name }) => k.postgresDatabaseAbsent(name)),
    bare: psql('DROP DATABASE $name;'),
  },
  postgresExtension: { ...onPostgres(), run: addExtensions },
  postgresExtensionAbsent: {
    ...onPostgres(),
    before: addExtensions,
    run: each((k, item) => k.postgresExtensionAbsent(extensionOf(item), { database })),
  },
  postgresMigrations: {
    ...onPostgres(),
    ...migrations,
    run: whole((k) => k.postgresMigrations(database, { from: 'input' })),
    bare: psql(createTable),
  },
  postgresDump: {
    ...onPostgres(psql(createDatabase)),
    run: each((k, { name, path }) => k.postgresDump(name, schedule(path))),
  },
  postgresRestore: {
    ...onPostgres(`${psql(createTable, 'postgres')}; runuser -u postgres -- pg_dump --format=custom >${dump}`),
    size: 200,
    run: whole((k) => k.postgresRestore(database, { path: dump })),
    bare: `runuser -u postgres -- pg_restore --single-transaction -d ${database} ${dump}`,
  },

  mariadb: {
    ...onMariadb(),
    size: oneServer,
    run: (k, { use }) => use(k.mariadb({ settings: { max_connections: 200 } })),
  },
  'mysqlUser: target': {
    ...onMariadb(),
    size: 20,
    run: each((k, { name }) => [
      k.mysqlUser(name, { password: k.secret(password) }),
      k.mysqlGrant(name, { database, privileges: ['SELECT'] }),
    ]),
    bare: mariadb(createAccount + grantToAccount),
  },
  mysqlUserAbsent: {
    ...onMariadb(mariadb(createAccount)),
    run: each((k, { name }) => k.mysqlUserAbsent(name)),
    bare: mariadb('DROP USER $name@localhost;'),
  },
  mysqlGrant: {
    ...onMariadb(mariadb(createAccount)),
    run: each((k, { name }) => k.mysqlGrant(name, { database, privileges: ['SELECT'] })),
    bare: mariadb(grantToAccount),
  },
  mysqlGrantAbsent: {
    ...onMariadb(mariadb(createAccount + grantToAccount)),
    run: each((k, { name }) => k.mysqlGrantAbsent(name, { database })),
  },
  mysqlDatabase: { ...onMariadb(), run: each((k, { name }) => k.mysqlDatabase(name)), bare: mariadb(createDatabase) },
  mysqlDatabaseAbsent: {
    ...onMariadb(mariadb(createDatabase)),
    run: each((k, { name }) => k.mysqlDatabaseAbsent(name)),
    bare: mariadb('DROP DATABASE $name;'),
  },
  mysqlMigrations: {
    ...onMariadb(),
    ...migrations,
    run: whole((k) => k.mysqlMigrations(database, { from: 'input' })),
    bare: mariadb(createTable),
  },
  mysqlDump: {
    ...onMariadb(mariadb(createDatabase)),
    run: each((k, { name, path }) => k.mysqlDump(name, schedule(path))),
  },
  mysqlRestore: {
    ...onMariadb(
      `mariadb -e 'CREATE DATABASE source'; ${mariadb(createTable, 'source')}; mariadb-dump source >${dump}`,
    ),
    size: 200,
    run: whole((k) => k.mysqlRestore(database, { path: dump })),
    bare: `mariadb ${database} <${dump}`,
  },
};
