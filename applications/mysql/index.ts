// What 'konverge/mysql' exports.

export { type MysqlDumpOptions, mysqlDump } from './data/dump.ts';
export { type MysqlMigrationsOptions, mysqlMigrations } from './data/migrations.ts';
export { type MysqlRestoreOptions, mysqlRestore } from './data/restore.ts';
export { type MysqlDatabaseOptions, mysqlDatabase, mysqlDatabaseAbsent } from './database.ts';
export { type MysqlGrantAbsentOptions, type MysqlGrantOptions, mysqlGrant, mysqlGrantAbsent } from './grant.ts';
export type { MysqlAccountOptions } from './names.ts';
export type { MysqlServerOptions } from './server.ts';
export { type MysqlUserOptions, mysqlUser, mysqlUserAbsent } from './user.ts';
