// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { apiServerCertificate } from './certificate.ts';
export { checkImmutableSettings, findClusterConfiguration, mergeSettings } from './cluster-configuration.ts';
export { controlPlaneStateProbe } from './pod-files.ts';
export { controlPlaneRepair } from './repair.ts';
export { restartChangedPods } from './restart.ts';
