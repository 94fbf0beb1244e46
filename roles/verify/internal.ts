// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { isManaged, observeBaseline, verifyPreflight } from './baseline.ts';
export { certificateExpiryProbe, type Expiry, firstToExpire } from './certificates.ts';
export {
  type ClusterState,
  clusterStateProbe,
  findDnsOnOneNode,
  findNode,
  hasEnded,
  isUnready,
  type PodView,
  podFindings,
  readinessFindings,
  versionMismatch,
} from './cluster-state.ts';
export { checkDataPlane } from './data-plane/check.ts';
export { type DataPlaneReport } from './data-plane/diagnose.ts';
export { clockNotSynchronized, endpointUnreachable, kubeletFindings, vipFindings } from './host-checks.ts';
export { defaultSeconds, defaultStandaloneSeconds, getWaitSeconds, verifySettings } from './vars.ts';
export { verifyWorkloads } from './workloads.ts';
