// What 'konverge/postgres' exports.

export { type PostgresDumpOptions, postgresDump } from './data/dump.ts';
export { type PostgresMigrationsOptions, postgresMigrations } from './data/migrations.ts';
export { type PostgresRestoreOptions, postgresRestore } from './data/restore.ts';
export { type PostgresDatabaseOptions, postgresDatabase, postgresDatabaseAbsent } from './database.ts';
export { type PostgresExtensionOptions, postgresExtension, postgresExtensionAbsent } from './extension.ts';
export {
  type PostgresGrantAbsentOptions,
  type PostgresGrantOptions,
  postgresGrant,
  postgresGrantAbsent,
} from './grant.ts';
export type { PostgresServerOptions, PostgresState } from './resource.ts';
export { postgres } from './role/index.ts';
export { type PostgresUserOptions, postgresUser, postgresUserAbsent } from './user.ts';
