// What built-in roles and cluster/ use of lib/kubernetes. This module is not a package export.

export { caCertHash } from './ca-hash.ts';
export { applyClusterManifest, type ClusterManifest } from './cluster-manifest.ts';
export { mergeConfigFields } from './component-config.ts';
export { configMapEntry } from './config-map.ts';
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
  listControlPlanes,
  noControlPlane,
  readKubeadmState,
  requireControlPlane,
} from './control-planes.ts';
export { decideJoin, findEtcdMember, type JoinDecision, type JoinState, type JoinStep } from './decide-join.ts';
export { dnsSpread, plannedDnsSpread } from './dns-spread.ts';
export { parseDocuments } from './documents.ts';
export { type Cordon, uncordonedNode } from './drain/cordon.ts';
export { type DrainOptions, drainedNode, drainPrecondition, drainPreviewProbe } from './drain/drain.ts';
export { type EndpointState, endpointStateProbe, waitForEndpointOpen, waitForEndpointReady } from './endpoint.ts';
export { etcdClientOptions } from './etcd/access.ts';
export { defineExternalEtcdctl, defineStackedEtcdctl, etcdctlPath } from './etcd/etcdctl.ts';
export { transferLeadership } from './etcd/hand-over.ts';
export { promoteEtcdMember, removeEtcdMember } from './etcd/member-changes.ts';
export {
  checkMemberRemoval,
  describeMember,
  type EtcdMember,
  etcdPeerUrl,
  parseEtcdJson,
  parseMembers,
  quorumSize,
  type RemovalCheck,
} from './etcd/members.ts';
export { defineEtcdTools, installEtcdTools } from './etcd/programs.ts';
export { type EtcdState, etcdStateProbe, findEtcdProblems, findLeader, raftLag } from './etcd/state.ts';
export { type MemberStatus } from './etcd/status.ts';
export { deleteNode } from './forget.ts';
export { buildInitConfig, buildJoinConfig } from './kubeadm/config.ts';
export { type Machine } from './kubeadm/config-input.ts';
export { resetHost, resetPrecondition } from './kubeadm/reset.ts';
export {
  type ClusterSettings,
  clusterShape,
  type ExternalEtcd,
  etcdTopology,
  externalEtcdSchema,
  formatEndpoint,
  kubeadmSettings,
  stackedEtcdDataDir,
  type Taint,
  type Topology,
} from './kubeadm/settings.ts';
export { validateKubeadmConfig } from './kubeadm/validated.ts';
export {
  classifyKubeadmFiles,
  type HostRole,
  hasOnlyCaFiles,
  type KubeadmState,
  kubeadmStateProbe,
} from './kubeadm-state.ts';
export { type ApiServer, checkKubeletHealth, defineCurlAsKubelet, defineKubectl } from './kubectl.ts';
export { jsonpathRows, readRows, withSharedListing } from './listing.ts';
export { type ClusterMembership, membershipProbe } from './membership.ts';
export { type NodeSummary, nodeRows, nodesTemplate, nodeTemplate, parseNode } from './nodes.ts';
export {
  adminConf,
  bootstrapConf,
  caFile,
  controlPlaneManifests,
  criSocket,
  defaultEtcdDataDir,
  etcdManifest,
  initMarker,
  kubeletClientFile,
  kubeletConf,
  kubeletConfig,
  markerDir,
  upgradeMarker,
} from './paths.ts';
export { definePort, includesTcpPort, type NodeRoles, type Port, portSchema, requiredPorts } from './ports.ts';
export { awaitBoth, type HostQueryResult, ifReachable, listOtherHosts, queryHosts, tryConnect } from './query-hosts.ts';
export { kubeletHeartbeatProbe } from './reports.ts';
export { waitForCrds, waitForNodesReady, waitForRollout } from './rollout.ts';
export {
  controlPlaneComponents,
  printCrashLogs,
  printStaticPodPid,
  replaceStaticPod,
  type StaticPod,
  staticPodManifestPath,
} from './static-pod.ts';
export { decideUpgradeStep, needsAddonUpgrade, type UpgradeStep } from './upgrade/decide-upgrade.ts';
export { compareReleases, type Hindrance, skewHindrances } from './upgrade/skew.ts';
export {
  type ClusterVersions,
  type ControlPlanePod,
  clusterVersionsProbe,
  configuredVersion,
  parseImageVersion,
} from './upgrade/versions.ts';
export { atLeast, minorOf } from './version.ts';
export { waitForApiServer, waitForEtcdMember, waitForNodeNotReady, waitForNodeRegistered } from './waits.ts';
