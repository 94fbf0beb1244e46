import * as k from '../../../applications/postgres/index.ts';
import { sh } from '../../../lib/index.ts';
import { machine } from '../../lib/resources/machine.ts';
import { addPostgres } from '../../support/postgres-server.ts';
import { documented, isIdentity, type Walks } from './walk.ts';

const psql = sh`runuser -u postgres -- psql -XAt`;

const selectMembers = 'SELECT member::regrole::text, roleid::regrole::text FROM pg_auth_members ORDER BY 1, 2';

const onPostgres = {
  async host() {
    const host = await machine();
    await addPostgres(host);
    return host;
  },
  prepare: sh`${psql} -c 'CREATE USER bob; CREATE USER eve; CREATE TABLE orders (id serial)'`,
  observe: sh`${psql} -c '\du' -c ${selectMembers} -c '\l' -c '\dn+' -c '\dp' -c '\ddp'`,
};

const unsetStays = documented(/ada/, '`login` and the membership of an ordinary role stay if they are left out');
const ownerStays = documented(
  /shop|eve=CTc\/eve$/,
  "`owner` stays if it is left out, and so do the owner's privileges",
);
const attribute = (name: string, to: boolean) => [
  { with: { [name]: !to }, to },
  { to, back: unsetStays },
];
const right = (name: string) => [{ with: { [name]: false }, to: true }, { to: true }];
const onlyIdentity = 'its options are a part of its id';

export const postgresWalks: Walks = {
  postgresUser: {
    ...onPostgres,
    declare: (options) => k.postgresUser('ada', options),
    options: {
      port: isIdentity,
      password: 'its hash has a random salt; the tests in test/applications/postgres change it and log in',
      login: attribute('login', false),
      memberOf: [{ with: { memberOf: 'bob' }, to: ['eve'] }, { to: 'pg_monitor' }, { to: 'bob', back: unsetStays }],
      createdb: right('createdb'),
      createrole: right('createrole'),
      replication: right('replication'),
      bypassrls: right('bypassrls'),
      superuser: right('superuser'),
    },
  },
  postgresDatabase: {
    ...onPostgres,
    declare: (options) => k.postgresDatabase('shop', options),
    options: {
      port: isIdentity,
      owner: [
        { with: { owner: 'bob' }, to: 'eve' },
        { to: 'eve', back: ownerStays },
      ],
      transferObjects:
        'it only acts when the owner changes; test/applications/postgres/access.servers.test.ts does that',
      encoding: { with: { encoding: 'UTF8' }, to: 'LATIN1', both: { error: /cannot be changed/ } },
    },
  },
  postgresGrant: {
    ...onPostgres,
    base: { database: 'postgres', access: 'read' },
    declare: (options) => k.postgresGrant('bob', options),
    options: {
      port: isIdentity,
      database: isIdentity,
      schema: isIdentity,
      access: [{ to: 'write' }, { with: { futureTablesOf: 'eve' }, to: 'all' }],
      futureTablesOf: [{ to: 'eve' }, { with: { futureTablesOf: 'eve' }, to: ['postgres'] }],
    },
  },
  postgresDump: 'its options only change the files of a timer',
  postgresMigrations: 'a migration cannot be changed back',
  postgresRestore: 'it runs once',
  postgresExtension: onlyIdentity,
  postgresUserAbsent: onlyIdentity,
  postgresDatabaseAbsent: onlyIdentity,
  postgresGrantAbsent: onlyIdentity,
  postgresExtensionAbsent: onlyIdentity,
};
