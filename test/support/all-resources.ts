// Every public resource: those of the task library, and those for Kubernetes and applications.

export { acmeCertificate, acmeCertificateAbsent, certificate } from '../../applications/certificates/index.ts';
export * from '../../applications/mysql/index.ts';
export { postgresDatabase, postgresDatabaseAbsent } from '../../applications/postgres/database.ts';
export { postgresExtension, postgresExtensionAbsent } from '../../applications/postgres/extension.ts';
export { postgresGrant, postgresGrantAbsent } from '../../applications/postgres/grant.ts';
export { postgresUser, postgresUserAbsent } from '../../applications/postgres/user.ts';
export { helmRelease } from '../../kube/helm/helm-release.ts';
export { helmReleaseAbsent } from '../../kube/helm/helm-release-absent.ts';
export { manifest } from '../../kube/manifests/manifest.ts';
export * from '../../lib/resources/index.ts';
