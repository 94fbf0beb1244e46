/** What kubeadm-init, kubeadm-join and the roles after them share. No role of its own. */
export {
  awaitBoth,
  awaitBoth as both,
  type HostQueryResult,
  type HostQueryResult as Answer,
  ifReachable,
  listOtherHosts,
  listOtherHosts as othersOf,
  queryHosts,
  queryHosts as askHosts,
  tryConnect,
  tryConnect as reachOf,
} from './query-hosts.ts';
export { caCertHash } from './ca-hash.ts';
export {
  applyClusterManifest,
  applyClusterManifest as applyFromOne,
  type ClusterManifest,
} from './cluster-manifest.ts';
export {
  type ClusterMembership,
  type ClusterMembership as ClusterWitness,
  membershipProbe,
  membershipProbe as clusterWitness,
} from './membership.ts';
export { configMapEntry, configMapEntry as configMapHas } from './config-map.ts';
export {
  type ControlPlaneAccess,
  type ControlPlaneAccess as Whereabouts,
  checkHostInGroup,
  checkHostInGroup as onlyIn,
  controlPlaneTarget,
  controlPlaneTarget as viaOf,
  findHealthyControlPlane,
  findHealthyControlPlane as healthyControlPlane,
  findInitCandidate,
  findInitCandidate as initCandidate,
  getHostRole,
  getHostRole as roleOf,
  healthyControlPlanes,
  hostApiServer,
  hostApiServer as apiOf,
  isHealthyControlPlane,
  isHealthyControlPlane as isHealthy,
  listControlPlanes,
  listControlPlanes as controlPlanesOf,
  readKubeadmState,
  readKubeadmState as witnessOf,
} from './control-planes.ts';
export {
  decideJoin,
  decideJoin as decide,
  findEtcdMember,
  findEtcdMember as memberOf,
  type JoinDecision,
  type JoinDecision as Decision,
  type JoinState,
  type JoinState as Witnesses,
  type JoinStep,
} from './decide-join.ts';
export { dnsSpread, plannedDnsSpread, plannedDnsSpread as dnsSpreadLater } from './dns-spread.ts';
export { parseDocuments, parseDocuments as documentsOf } from './documents.ts';
export {
  type DrainOptions,
  drainedNode,
  drainedNode as drained,
  drainPrecondition,
  drainPrecondition as drainable,
  drainPreviewProbe,
  drainPreviewProbe as drainOutlook,
} from './drain/drain.ts';
export { type Cordon, uncordonedNode, uncordonedNode as cordonReturned } from './drain/cordon.ts';
export {
  type EndpointState,
  endpointStateProbe,
  endpointStateProbe as endpointState,
  waitForEndpointOpen,
  waitForEndpointOpen as endpointOpen,
  waitForEndpointReady,
  waitForEndpointReady as endpointReady,
} from './endpoint.ts';
export { etcdClientOptions, etcdClientOptions as etcdAccess } from './etcd/access.ts';
export {
  defineExternalEtcdctl,
  defineExternalEtcdctl as clientEtcdctl,
  defineStackedEtcdctl,
  defineStackedEtcdctl as podEtcdctl,
  etcdctlPath,
} from './etcd/etcdctl.ts';
export { transferLeadership, transferLeadership as ledByAnother } from './etcd/hand-over.ts';
export {
  promoteEtcdMember,
  promoteEtcdMember as memberPromoted,
  removeEtcdMember,
  removeEtcdMember as memberRemoved,
} from './etcd/member-changes.ts';
export {
  checkMemberRemoval,
  checkMemberRemoval as removal,
  describeMember,
  describeMember as nameOf,
  type EtcdMember,
  etcdPeerUrl,
  etcdPeerUrl as peerUrlOf,
  parseEtcdJson,
  parseEtcdJson as parseBigJson,
  parseMembers,
  quorumSize,
  quorumSize as quorumOf,
  type RemovalCheck,
  type RemovalCheck as RemovalSum,
} from './etcd/members.ts';
export {
  defineEtcdTools,
  defineEtcdTools as etcdPrograms,
  installEtcdTools,
  installEtcdTools as withEtcdPrograms,
} from './etcd/programs.ts';
export type { MemberStatus } from './etcd/status.ts';
export {
  type EtcdState,
  type EtcdState as EtcdView,
  etcdStateProbe,
  etcdStateProbe as etcdView,
  findEtcdProblems,
  findEtcdProblems as etcdFindings,
  findLeader,
  findLeader as leaderOf,
  raftLag,
  raftLag as lagOf,
} from './etcd/state.ts';
export { deleteNode, deleteNode as nodeForgotten } from './forget.ts';
export {
  waitForApiServer,
  waitForApiServer as apiReady,
  waitForEtcdMember,
  waitForEtcdMember as etcdSettled,
  waitForNodeNotReady,
  waitForNodeNotReady as nodeNotReady,
  waitForNodeRegistered,
  waitForNodeRegistered as nodeRegistered,
} from './waits.ts';
export {
  classifyKubeadmFiles,
  classifyKubeadmFiles as fileState,
  type HostRole,
  hasOnlyCaFiles,
  hasOnlyCaFiles as onlyAuthority,
  type KubeadmState,
  type KubeadmState as HostWitness,
  kubeadmStateProbe,
  kubeadmStateProbe as hostWitness,
} from './kubeadm-state.ts';
export {
  buildInitConfig,
  buildInitConfig as initConfig,
  buildJoinConfig,
  buildJoinConfig as joinConfig,
} from './kubeadm/config.ts';
export type { Machine } from './kubeadm/config-input.ts';
export { resetHost, resetPrecondition, resetPrecondition as resettable } from './kubeadm/reset.ts';
export {
  type ClusterSettings,
  clusterShape,
  type ExternalEtcd,
  etcdTopology,
  etcdTopology as topologyOf,
  externalEtcdSchema,
  formatEndpoint,
  formatEndpoint as endpointOf,
  kubeadmSettings,
  stackedEtcdDataDir,
  stackedEtcdDataDir as memberDataOf,
  type Taint,
  type Topology,
} from './kubeadm/settings.ts';
export { validateKubeadmConfig, validateKubeadmConfig as validated } from './kubeadm/validated.ts';
export {
  type ApiServer,
  checkKubeletHealth,
  checkKubeletHealth as kubeletWell,
  defineCurlAsKubelet,
  defineCurlAsKubelet as definePeek,
  defineKubectl,
} from './kubectl.ts';
export {
  jsonpathRows,
  jsonpathRows as rowsOf,
  readRows,
  withSharedListing,
  withSharedListing as sharing,
} from './listing.ts';
export {
  type NodeSummary,
  type NodeSummary as NodeView,
  nodeRows,
  nodesTemplate,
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
  defaultEtcdDataDir as etcdData,
  etcdManifest,
  initMarker,
  initMarker as initMark,
  kubeletClientFile,
  kubeletConf,
  kubeletConfig,
  markerDir,
  markerDir as ownFolder,
  upgradeMarker,
  upgradeMarker as upgradeMark,
} from './paths.ts';
export {
  definePort,
  definePort as port,
  includesTcpPort,
  includesTcpPort as isPort,
  type NodeRoles,
  type NodeRoles as Duties,
  type Port,
  portSchema,
  requiredPorts,
  requiredPorts as portsOf,
} from './ports.ts';
export { kubeletHeartbeatProbe, kubeletHeartbeatProbe as kubeletReports } from './reports.ts';
export {
  waitForCrds,
  waitForCrds as definitionsServed,
  waitForNodesReady,
  waitForNodesReady as nodesReady,
  waitForRollout,
  waitForRollout as rolledOut,
} from './rollout.ts';
export {
  controlPlaneComponents,
  controlPlaneComponents as controlPlaneParts,
  printCrashLogs,
  printCrashLogs as lastWords,
  printStaticPodPid,
  printStaticPodPid as processOf,
  replaceStaticPod,
  replaceStaticPod as replaced,
  type StaticPod,
  staticPodManifestPath,
  staticPodManifestPath as manifestOf,
} from './static-pod.ts';
export {
  decideUpgradeStep,
  decideUpgradeStep as upgradeStep,
  needsAddonUpgrade,
  needsAddonUpgrade as addonsLag,
  type UpgradeStep,
} from './upgrade/decide-upgrade.ts';
export {
  type ClusterVersions,
  type ClusterVersions as RunningCluster,
  type ControlPlanePod,
  type ControlPlanePod as Component,
  clusterVersionsProbe,
  clusterVersionsProbe as runningCluster,
  configuredVersion,
  configuredVersion as recordedVersion,
  parseImageVersion,
  parseImageVersion as imageVersion,
} from './upgrade/versions.ts';
export { compareReleases, type Hindrance, skewHindrances } from './upgrade/skew.ts';
export { atLeast, minorOf } from './version.ts';
export { mergeConfigFields, mergeConfigFields as withFields } from './component-config.ts';
