import * as k from '../../../applications/mysql/index.ts';
import { secret, sh } from '../../../lib/index.ts';
import { machine } from '../../lib/resources/machine.ts';
import { addMariadb } from '../../support/mysql-server.ts';
import { documented, isIdentity, type Walks, withoutEffect } from './walk.ts';

const onMariadb = {
  async host() {
    const host = await machine();
    await addMariadb(host);
    return host;
  },
  prepare: sh`mariadb -e 'CREATE USER ada@localhost; CREATE DATABASE my_shop'`,
  ignore: /^\/etc\/mysql/,
  observe: sh`mariadb -N -e 'SELECT * FROM information_schema.SCHEMATA; SHOW GRANTS FOR ada@localhost'`,
};

const server = { socket: isIdentity, optionFile: 'it only selects the login' };
const account = { ...server, host: isIdentity };
const unsetStays = documented(/shop/, 'an option that is left out changes nothing about an existing database');

export const mysqlWalks: Walks = {
  mysqlDatabase: {
    ...onMariadb,
    declare: (options) => k.mysqlDatabase('shop', options),
    options: {
      ...server,
      charset: [
        { with: { charset: 'utf8mb4' }, to: 'latin1' },
        { to: 'latin1', back: unsetStays },
      ],
      collation: [
        { with: { collation: 'latin1_bin' }, to: 'utf8mb4_bin' },
        { to: 'utf8mb4_bin', back: unsetStays },
      ],
    },
  },
  mysqlDatabaseAbsent: 'it has only its id and its login',
  mysqlDump: 'its options only change the files of a timer',
  mysqlMigrations: 'a migration cannot be changed back',
  mysqlRestore: 'it runs once',
  mysqlGrant: {
    ...onMariadb,
    base: { database: 'my_shop', privileges: ['SELECT', 'INSERT'] },
    declare: (options) => k.mysqlGrant('ada', options),
    options: {
      ...account,
      database: isIdentity,
      privileges: [{ to: ['SELECT', 'DELETE'] }, { to: ['ALL'] }, withoutEffect(['insert', 'select'])],
    },
  },
  mysqlGrantAbsent: 'it has only its id and its login',
  mysqlUser: {
    ...onMariadb,
    base: { password: secret('first word') },
    declare: (options) => k.mysqlUser('ada', options),
    options: { ...account, password: { to: secret('second word') } },
  },
  mysqlUserAbsent: 'it has only its id and its login',
};
