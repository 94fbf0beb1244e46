export { bundleHosts } from './bundle-host.ts';
export { bundleSources } from './bundle-sources.ts';
export { checkCluster } from './checks/index.ts';
export { hasMember, isExternal } from './etcd.ts';
export { kubeconfigCommand, kubeconfigHint } from './kubeconfig/index.ts';
export { leavingHosts } from './leaving.ts';
export { networkSteps } from './network/index.ts';
export { isControlPlane, isWorker } from './nodes.ts';
export { releasesTable } from './releases-table.ts';
export {
  type ClusterVars,
  certifiesKubelets,
  clusterVars,
  hasNetwork,
  saysOfKubelets,
} from './schema.ts';
export { type GroupOf, settingsOf } from './settings/index.ts';
export { filesOf } from './sources.ts';
export { metricsOf, type Status, statusOf, statusShape, statusText } from './status/index.ts';
