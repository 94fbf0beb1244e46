export { bundleHosts } from './bundle-host.ts';
export { bundleSources } from './bundle-sources.ts';
export { checkCluster } from './checks/index.ts';
export { isEtcdMember, isEtcdMember as hasMember, usesExternalEtcd, usesExternalEtcd as isExternal } from './etcd.ts';
export { kubeconfigCommand, kubeconfigHint } from './kubeconfig/index.ts';
export { leavingHosts } from './leaving.ts';
export { networkSteps } from './network/index.ts';
export { isControlPlane, isWorker } from './nodes.ts';
export { releasesTable } from './releases-table.ts';
export {
  type ClusterVars,
  clusterVars,
  hasKubeletConfig,
  hasKubeletConfig as saysOfKubelets,
  hasNetworkPlugin,
  hasNetworkPlugin as hasNetwork,
  usesServerTlsBootstrap,
  usesServerTlsBootstrap as certifiesKubelets,
} from './schema.ts';
export { type GroupLookup, type GroupLookup as GroupOf, roleVars, roleVars as settingsOf } from './settings/index.ts';
export { releaseSources, releaseSources as filesOf } from './sources.ts';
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
