export { bundleHosts } from './artifacts/bundle-host.ts';
export { bundleSources } from './artifacts/bundle-sources.ts';
export { checkCluster } from './checks/index.ts';
export { isEtcdMember, isEtcdMember as hasMember, usesExternalEtcd, usesExternalEtcd as isExternal } from './topology.ts';
export { kubeconfigCommand, kubeconfigHint } from './kubeconfig/index.ts';
export { leavingHosts } from './leaving.ts';
export { networkSteps } from './network/index.ts';
export { isControlPlane, isWorker } from './nodes.ts';
export { releasesTable } from './artifacts/releases-table.ts';
export {
  type ClusterVars,
  clusterVars,
  hasKubeletConfig,
  hasKubeletConfig as saysOfKubelets,
  hasNetworkPlugin,
  hasNetworkPlugin as hasNetwork,
  usesServerTlsBootstrap,
  usesServerTlsBootstrap as certifiesKubelets,
} from './schema/index.ts';
export { type GroupLookup, type GroupLookup as GroupOf, roleVars, roleVars as settingsOf } from './role-vars/index.ts';
export { releaseSources, releaseSources as filesOf } from './artifacts/sources.ts';
export {
  formatMetrics,
  formatMetrics as metricsOf,
  formatStatus,
  formatStatus as statusText,
  getStatus,
  getStatus as statusOf,
  type Status,
  statusSchema,
  statusSchema as statusShape,
} from './status/index.ts';
