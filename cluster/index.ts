// The public API of 'konverge/cluster': docs/reference/api.md.

export * from '../lib/compat/exports/cluster.ts';
export { type AddonSteps, addonSteps } from './addons/index.ts';
export { bundleHosts } from './artifacts/bundle-host.ts';
export { bundleSources } from './artifacts/bundle-sources.ts';
export { keepInstalled } from './artifacts/keep-installed.ts';
export { lockNetwork } from './artifacts/lock-network.ts';
export { pinChart, pinFile, pinKustomization } from './artifacts/pins.ts';
export { releasesTable } from './artifacts/releases-table.ts';
export { releaseSources } from './artifacts/sources.ts';
export { checkCluster } from './checks/index.ts';
export { type CisReport, cisPlays, cisReportSchema, formatCisReport, getCisReport } from './cis/index.ts';
export { firewallSteps, hostnameStep } from './endpoint/change.ts';
export { endpointPlays, haproxyPlay, keepalivedStep } from './endpoint/plays.ts';
export { clusterGuard, ownershipGuard } from './guard/index.ts';
export { initOptions } from './init-options.ts';
export { kubeconfigCommand, kubeconfigHint } from './kubeconfig/index.ts';
export { limitSteps } from './limit.ts';
export { networkImageSteps, networkSteps } from './network/index.ts';
export { usesKubeProxy } from './network/kube-proxy.ts';
export { firewallListsHosts, usesDualStack } from './role-vars/addresses.ts';
export { encryptionPlay } from './role-vars/encryption.ts';
export { type GroupLookup, roleVars } from './role-vars/index.ts';
export { lastWorkerPlays, nodeMetadataPlay } from './role-vars/node-metadata.ts';
export { clusterPreflightSteps, etcdIntermediateStep } from './role-vars/upgrade.ts';
export {
  type ClusterVars,
  clusterVars,
  hasKubeletConfig,
  hasNetworkPlugin,
  usesHelm,
  usesServerTlsBootstrap,
} from './schema/index.ts';
export { formatMetrics, formatStatus, getStatus, type Status, statusSchema } from './status/index.ts';
export { isClusterHost, isControlPlane, isEtcdMember, isWorker, leavingHosts, usesExternalEtcd } from './topology.ts';
export { upgradeStages } from './upgrade-stages.ts';
export { workerPlays } from './worker-batches.ts';
