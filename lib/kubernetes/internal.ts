// What built-in roles and cluster/ use of lib/kubernetes. This module is not a package export.

export { type AddonHealth, checkAddon } from './addons/health.ts';
export { ensureAddon } from './addons/install.ts';
export { recordsProbeOnInstaller } from './addons/installer.ts';
export { isRemoteKustomization, listRemoteEntries, readKustomizations } from './addons/kustomization-inputs.ts';
export { readManifestFile } from './addons/manifest-file.ts';
export { type AddonRecord, type AddonRecords, addonRecordsProbe } from './addons/record.ts';
export { removeAddon } from './addons/remove.ts';
export { type Addon, type AddonSource, type PresetVersion, protectedData, type Values } from './addons/types.ts';
export { defineApiGet, parseApiObjects, systemObjectPath } from './api-get.ts';
export { applyClusterManifest, type ClusterManifest, parseDocuments } from './cluster-manifest.ts';
export {
  commonFields,
  configMapEntry,
  fieldsMissingIn,
  mergeConfigFields,
  parseDuration,
  removeConfigFields,
} from './component-config.ts';
export {
  type ControlPlaneAccess,
  checkHostInGroup,
  controlPlaneTarget,
  findHealthyControlPlane,
  findInitCandidate,
  getHostRole,
  healthyControlPlanes,
  hostApiServer,
  isHealthyControlPlane,
  listClusterNodes,
  listControlPlanes,
  noControlPlane,
  readKubeadmState,
  requireControlPlane,
} from './control-planes.ts';
export { decideJoin, findEtcdMember, type JoinDecision, type JoinStep } from './decide-join.ts';
export { dnsSpread, plannedDnsSpread } from './dns-spread.ts';
export { downNodesProbe } from './down-nodes.ts';
export { uncordonedNode } from './drain/cordon.ts';
export { drainedNode, drainPrecondition, drainPreviewProbe } from './drain/drain.ts';
export { isOnlyNode } from './drain/only-node.ts';
export { type EndpointState, endpointStateProbe, waitForEndpointOpen, waitForEndpointReady } from './endpoint.ts';
export {
  defineEtcdTools,
  defineExternalEtcdctl,
  defineStackedEtcdctl,
  etcdClientOptions,
  etcdctlPath,
  installEtcdTools,
} from './etcd/etcdctl.ts';
export { promoteEtcdMember, removeEtcdMember, transferLeadership } from './etcd/member-changes.ts';
export {
  checkMemberRemoval,
  describeMember,
  type EtcdMember,
  etcdPeerUrl,
  parseEtcdJson,
  parseMembers,
  type RemovalCheck,
} from './etcd/members.ts';
export { assertEtcdCanRestart } from './etcd/restart-check.ts';
export {
  assertSafeEtcdManifestChange,
  checkStackedEtcdSettings,
  etcdTagSetting,
  readStackedEtcdVersions,
  stackedEtcdVersion,
} from './etcd/stacked-version.ts';
export {
  type EtcdState,
  etcdStateProbe,
  findEtcdProblems,
  findLeader,
  type MemberStatus,
  raftLag,
} from './etcd/state.ts';
export {
  checkEtcdPrerequisite,
  checkEtcdUpgradePath,
  etcdPrerequisite,
  kubeadmEtcdMinor,
  needsIntermediateEtcd,
  parseEtcdManifestVersion,
  parseEtcdTag,
} from './etcd/versions.ts';
export {
  type ComponentFiles,
  componentFileName,
  componentFilePath,
  componentFilesRoot,
  etcdFilesRoot,
  type FileComponent,
  type FileContent,
  type FileContents,
  fileComponent,
  fileComponents,
  fileContent,
  filesDirectory,
  filesMountPath,
  filesVolumeName,
  listFileVolumes,
  type MountingComponent,
  mountsFiles,
} from './kubeadm/component-files.ts';
export {
  type Component,
  componentFlags,
  featureGates,
  findRejectedGates,
  findRemovedFlags,
  lockedGates,
} from './kubeadm/component-flags.ts';
export {
  buildInitConfig,
  buildJoinConfig,
  caCertHash,
  listNodeAddresses,
  type Machine,
  validateKubeadmConfig,
  writeTempConfig,
} from './kubeadm/config.ts';
export {
  type FileSet,
  fileSetLink,
  fileSetResources,
  findFileDirectories,
  listFileSets,
  printControlPlaneFiles,
  printKubeletFiles,
} from './kubeadm/file-resources.ts';
export { patchesDir, writeKubeletPatch } from './kubeadm/kubelet-patch.ts';
export { allowLostAndFound } from './kubeadm/lost-and-found.ts';
export { existsIn, type NameTable, nameTable, type ValueType } from './kubeadm/name-table.ts';
export { getNodeMask, maxNodeBits } from './kubeadm/node-masks.ts';
export { resetHost, resetPrecondition } from './kubeadm/reset.ts';
export {
  type ClusterSettings,
  clusterShape,
  defaultCaDays,
  defaultCertificateDays,
  type EndpointMode,
  type ExternalEtcd,
  etcdTopology,
  externalEtcdSchema,
  formatEndpoint,
  kubeadmSettings,
  stackedEtcdDataDir,
  type Topology,
} from './kubeadm/settings.ts';
export { nameLists, newestMinor } from './kubeadm/upstream-names.ts';
export {
  classifyKubeadmFiles,
  type HostRole,
  hasOnlyCaFiles,
  type KubeadmState,
  kubeadmStateProbe,
} from './kubeadm-state.ts';
export {
  type ApiServer,
  checkKubeletHealth,
  defineCurlAsKubelet,
  defineKubectl,
  kubectlAsKubelet,
  lessGarbageCollection,
} from './kubectl.ts';
export { jsonpathRows, readRows, withSharedListing } from './listing.ts';
export { type ClusterMembership, membershipProbe } from './membership.ts';
export {
  deleteNode,
  kubeletHeartbeatProbe,
  type NodeSummary,
  nodeRows,
  nodeTemplate,
  parseNode,
} from './nodes.ts';
export {
  adminConf,
  bootstrapConf,
  caFile,
  controlPlaneManifests,
  criSocket,
  defaultEtcdDataDir,
  etcdManifest,
  initMarker,
  joinMarker,
  kubeletClientFile,
  kubeletConf,
  kubeletConfig,
  managedMarker,
  markerDir,
  patchMarker,
  resetMarker,
  upgradeMarker,
} from './paths.ts';
export {
  definePort,
  includesTcpPort,
  type NodeRoles,
  type Port,
  portSchema,
  requiredPorts,
  virtualIpPorts,
} from './ports.ts';
export { awaitBoth, ifReachable, listOtherHosts, queryHosts, tryConnect } from './query-hosts.ts';
export { clusterRecord, fileExistsProbe } from './record.ts';
export {
  controlPlaneComponents,
  printCrashLogs,
  printStaticPodPid,
  type StaticPod,
  staticPodManifestPath,
} from './static-pod.ts';
export {
  previousManifestPath,
  replaceStaticPod,
  replaceStaticPods,
  stagedManifestPath,
  stageManifest,
  staticPodHealthCheck,
  stopApiServer,
} from './static-pod-replace.ts';
export { checkVersionSkew } from './upgrade/skew.ts';
export {
  type ClusterVersions,
  clusterVersionsProbe,
  configuredVersion,
  decideUpgradeStep,
  needsAddonUpgrade,
  parseImageVersion,
  type UpgradeStep,
} from './upgrade/versions.ts';
export {
  waitForApiServer,
  waitForCrds,
  waitForEtcdMember,
  waitForNodeNotReady,
  waitForNodeRegistered,
  waitForNodesReady,
  waitForRollout,
  waitForStackedEtcd,
} from './waits.ts';
