// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { certificateExpiryProbe, firstToExpire, type Expiry } from './certificates.ts';
export { clusterStateProbe, findDnsOnOneNode, podFindings, readinessFindings, type ClusterState, versionMismatch } from './cluster-state.ts';
export { checkDataPlane } from './data-plane/check.ts';
export { type DataPlaneReport } from './data-plane/diagnose.ts';
export { clockNotSynchronized, endpointUnreachable, kubeletFindings, vipFindings } from './host-checks.ts';
export { defaultSeconds, defaultStandaloneSeconds, getWaitSeconds } from './vars.ts';
