// Every public resource: those of the task library, and those for Kubernetes and applications.

export { acmeCertificate, acmeCertificateAbsent, certificate } from '../../applications/certificates/index.ts';
export { mysqlDump } from '../../applications/mysql/data/dump.ts';
export { mysqlMigrations } from '../../applications/mysql/data/migrations.ts';
export { mysqlRestore } from '../../applications/mysql/data/restore.ts';
export { mysqlDatabase, mysqlDatabaseAbsent } from '../../applications/mysql/database.ts';
export { mysqlGrant, mysqlGrantAbsent } from '../../applications/mysql/grant.ts';
export { mysqlUser } from '../../applications/mysql/user.ts';
export { mysqlUserAbsent } from '../../applications/mysql/user-absent.ts';
export { postgresDump } from '../../applications/postgres/data/dump.ts';
export { postgresMigrations } from '../../applications/postgres/data/migrations.ts';
export { postgresRestore } from '../../applications/postgres/data/restore.ts';
export { postgresDatabase, postgresDatabaseAbsent } from '../../applications/postgres/database.ts';
export { postgresExtension, postgresExtensionAbsent } from '../../applications/postgres/extension.ts';
export { postgresGrant, postgresGrantAbsent } from '../../applications/postgres/grant.ts';
export { postgresUser, postgresUserAbsent } from '../../applications/postgres/user.ts';
export { helmRelease } from '../../kube/helm/helm-release.ts';
export { helmReleaseAbsent } from '../../kube/helm/helm-release-absent.ts';
export { manifest } from '../../kube/manifests/manifest.ts';
export * from '../../lib/resources/index.ts';
