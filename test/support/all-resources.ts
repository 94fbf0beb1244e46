// Every public resource: those of the task library, and those for Kubernetes and applications.

export { acmeCertificate, certificate } from '../../applications/certificates/index.ts';
export { mysqlDatabase, mysqlDatabaseAbsent } from '../../applications/mysql/database.ts';
export { mysqlGrant, mysqlGrantAbsent } from '../../applications/mysql/grant.ts';
export { mysqlUser } from '../../applications/mysql/user.ts';
export { mysqlUserAbsent } from '../../applications/mysql/user-absent.ts';
export { postgresDatabase, postgresDatabaseAbsent } from '../../applications/postgres/database.ts';
export { postgresExtension, postgresExtensionAbsent } from '../../applications/postgres/extension.ts';
export { postgresGrant, postgresGrantAbsent } from '../../applications/postgres/grant.ts';
export { postgresUser, postgresUserAbsent } from '../../applications/postgres/user.ts';
export { helmRelease } from '../../kube/helm/helm-release.ts';
export { helmReleaseAbsent } from '../../kube/helm/helm-release-absent.ts';
export { manifest } from '../../kube/manifests/manifest.ts';
export * from '../../lib/resources/index.ts';
