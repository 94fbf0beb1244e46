// What 'konverge/mysql' exports.

export { type MysqlDumpOptions, mysqlDump } from './data/dump.ts';
export { type MysqlMigrationsOptions, mysqlMigrations } from './data/migrations.ts';
export { type MysqlRestoreOptions, mysqlRestore } from './data/restore.ts';
export { type MysqlDatabaseOptions, mysqlDatabase, mysqlDatabaseAbsent } from './database.ts';
export { type MysqlGrantAbsentOptions, type MysqlGrantOptions, mysqlGrant, mysqlGrantAbsent } from './grant.ts';
export type { MysqlAccountOptions } from './names.ts';
export { mariadb } from './role/index.ts';
export type { MysqlServerOptions } from './server.ts';
export { type MysqlUserOptions, mysqlUser } from './user.ts';
export { mysqlUserAbsent } from './user-absent.ts';
