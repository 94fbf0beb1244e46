// The public API of 'konverge/cluster': docs/reference/api.md.

import '../lib/core/setup.ts';

export { checkCluster } from '../cluster/checks/index.ts';
export { pinChart, pinFile, pinKustomization } from '../cluster/core/pins.ts';
export {
  hasNetworkPlugin,
  usesKubeProxy,
} from '../cluster/core/settings.ts';
export { releaseSources } from '../cluster/core/sources.ts';
export { type Status, statusSchema } from '../cluster/core/status.ts';
export {
  bundleHosts,
  type GroupLookup,
  isClusterHost,
  isControlPlane,
  isEtcdMember,
  isWorker,
  leavingHosts,
  usesDualStack,
  usesExternalEtcd,
} from '../cluster/core/topology.ts';
export { type AddonSteps, addonSteps } from '../cluster/features/addons/index.ts';
export { cisPlays } from '../cluster/features/cis/index.ts';
export { type CisReport, cisReportSchema, getCisReport } from '../cluster/features/cis/report.ts';
export { formatCisReport } from '../cluster/features/cis/text.ts';
export { endpointPlays, haproxyPlay, hostnameStep, keepalivedStep } from '../cluster/features/endpoint/plays.ts';
export { firewallListsHosts, firewallSteps } from '../cluster/features/firewall/index.ts';
export {
  clusterGuard,
  maintenanceGuard,
  ownershipGuard,
  renewalGuard,
  restoreGuard,
  upgradeGuard,
} from '../cluster/features/guard.ts';
export { driftSteps } from '../cluster/features/kubeadm/drift.ts';
export {
  hasKubeletConfig,
  usesServerTlsBootstrap,
} from '../cluster/features/kubeadm/kubelet.ts';
export { leftoversStep } from '../cluster/features/leftovers/index.ts';
export { limitSteps } from '../cluster/features/limit.ts';
export { networkImageSteps } from '../cluster/features/network/schema.ts';
export { networkSteps } from '../cluster/features/network/steps.ts';
export { lastWorkerPlays, nodeMetadataPlay } from '../cluster/features/nodes/index.ts';
export { clusterPreflightSteps } from '../cluster/features/preflight.ts';
export { usesHelm } from '../cluster/features/runtime.ts';
export { encryptionPlay } from '../cluster/features/security/index.ts';
export { closingSteps } from '../cluster/features/upgrade/closing-steps.ts';
export { checkDownloads, stageDownloads, unusedDownloadsStep } from '../cluster/features/upgrade/download-steps.ts';
export { drainGateStep, etcdIntermediateStep, workerPlays } from '../cluster/features/upgrade/index.ts';
export { keepInstalled, keepNewer } from '../cluster/features/upgrade/keep-installed.ts';
export { registryRedirectsStep } from '../cluster/features/upgrade/registry-redirects.ts';
export { upgradeStages } from '../cluster/features/upgrade/stages.ts';
export { containerRuntimeSteps, listSkippedHosts, verifyStep } from '../cluster/node-steps.ts';
export { roleVars } from '../cluster/role-vars.ts';
export {
  type ClusterVars,
  clusterVars,
} from '../cluster/vars.ts';
export { type AdoptOptions, adoptPlaybook } from '../commands/adopt/index.ts';
export { bundleSources, lockNetwork } from '../commands/bundle/sources.ts';
export { type ChangeNodesOptions, changeNodesPlaybook } from '../commands/change-nodes/index.ts';
export { initOptions } from '../commands/init/options.ts';
export { kubeconfigCommand, kubeconfigHint } from '../commands/kubeconfig/index.ts';
export { releasesTable } from '../commands/releases/table.ts';
export { type RotateCaOptions, rotateCaPlaybook } from '../commands/rotate-ca/index.ts';
export { getStatus } from '../commands/status/index.ts';
export { formatMetrics } from '../commands/status/metrics.ts';
export { formatStatus } from '../commands/status/text.ts';
export type * from './signature-types/cluster.ts';
