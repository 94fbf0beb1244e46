// The public API of 'konverge/cluster': docs/reference/api.md.

import '../lib/core/setup.ts';

export { type AddonSteps, addonSteps } from '../cluster/addons/index.ts';
export { bundleHosts } from '../cluster/artifacts/bundle-host.ts';
export { bundleSources } from '../cluster/artifacts/bundle-sources.ts';
export { keepInstalled } from '../cluster/artifacts/keep-installed.ts';
export { lockNetwork } from '../cluster/artifacts/lock-network.ts';
export { pinChart, pinFile, pinKustomization } from '../cluster/artifacts/pins.ts';
export { releasesTable } from '../cluster/artifacts/releases-table.ts';
export { releaseSources } from '../cluster/artifacts/sources.ts';
export { checkCluster } from '../cluster/checks/index.ts';
export { type CisReport, cisPlays, cisReportSchema, formatCisReport, getCisReport } from '../cluster/cis/index.ts';
export { firewallSteps, hostnameStep } from '../cluster/endpoint/change.ts';
export { endpointPlays, haproxyPlay, keepalivedStep } from '../cluster/endpoint/plays.ts';
export { clusterGuard, ownershipGuard } from '../cluster/guard/index.ts';
export { initOptions } from '../cluster/init-options.ts';
export { kubeconfigCommand, kubeconfigHint } from '../cluster/kubeconfig/index.ts';
export { limitSteps } from '../cluster/limit.ts';
export { networkImageSteps, networkSteps } from '../cluster/network/index.ts';
export { usesKubeProxy } from '../cluster/network/kube-proxy.ts';
export { firewallListsHosts, usesDualStack } from '../cluster/role-vars/addresses.ts';
export { encryptionPlay } from '../cluster/role-vars/encryption.ts';
export { type GroupLookup, roleVars } from '../cluster/role-vars/index.ts';
export { lastWorkerPlays, nodeMetadataPlay } from '../cluster/role-vars/node-metadata.ts';
export { clusterPreflightSteps, etcdIntermediateStep } from '../cluster/role-vars/upgrade.ts';
export {
  type ClusterVars,
  clusterVars,
  hasKubeletConfig,
  hasNetworkPlugin,
  usesHelm,
  usesServerTlsBootstrap,
} from '../cluster/schema/index.ts';
export { formatMetrics, formatStatus, getStatus, type Status, statusSchema } from '../cluster/status/index.ts';
export {
  isClusterHost,
  isControlPlane,
  isEtcdMember,
  isWorker,
  leavingHosts,
  usesExternalEtcd,
} from '../cluster/topology.ts';
export { upgradeStages } from '../cluster/upgrade-stages.ts';
export { workerPlays } from '../cluster/worker-batches.ts';
export * from '../compat/exports/cluster.ts';
