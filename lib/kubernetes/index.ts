/** What kubeadm-init, kubeadm-join and the roles after them share. No role of its own. */
export { type Answer, askHosts, both, ifReachable, othersOf, reachOf } from './ask-hosts.ts';
export { caCertHash } from './ca-hash.ts';
export { applyFromOne, type ClusterManifest } from './cluster-manifest.ts';
export { type ClusterWitness, clusterWitness } from './cluster-witness.ts';
export { configMapHas } from './config-map.ts';
export {
  apiOf,
  controlPlanesOf,
  healthyControlPlane,
  healthyControlPlanes,
  initCandidate,
  isHealthy,
  onlyIn,
  roleOf,
  viaOf,
  type Whereabouts,
  witnessOf,
} from './control-planes.ts';
export { type Decision, decide, type JoinStep, memberOf, type Witnesses } from './decide.ts';
export { dnsSpread, dnsSpreadLater } from './dns-spread.ts';
export { documentsOf } from './documents.ts';
export { type DrainOptions, drainable, drained, drainOutlook } from './drain/drained.ts';
export { type Cordon, cordonReturned } from './drain/lease.ts';
export { type EndpointState, endpointOpen, endpointReady, endpointState } from './endpoint.ts';
export { etcdAccess } from './etcd/access.ts';
export { clientEtcdctl, etcdctlPath, podEtcdctl } from './etcd/etcdctl.ts';
export { ledByAnother } from './etcd/hand-over.ts';
export { memberPromoted, memberRemoved } from './etcd/member-changes.ts';
export {
  type EtcdMember,
  nameOf,
  parseBigJson,
  parseMembers,
  peerUrlOf,
  quorumOf,
  type RemovalSum,
  removal,
} from './etcd/members.ts';
export { etcdPrograms, withEtcdPrograms } from './etcd/programs.ts';
export type { MemberStatus } from './etcd/status.ts';
export { type EtcdView, etcdFindings, etcdView, lagOf, leaderOf } from './etcd/view.ts';
export { nodeForgotten } from './forget.ts';
export { apiReady, etcdSettled, nodeNotReady, nodeRegistered } from './gates.ts';
export { fileState, type HostRole, type HostWitness, hostWitness, onlyAuthority } from './host-witness.ts';
export { initConfig, joinConfig } from './kubeadm/config.ts';
export type { Machine } from './kubeadm/config-input.ts';
export { resetHost, resettable } from './kubeadm/reset.ts';
export {
  type ClusterSettings,
  clusterShape,
  type ExternalEtcd,
  endpointOf,
  externalEtcdSchema,
  kubeadmSettings,
  memberDataOf,
  type Taint,
  type Topology,
  topologyOf,
} from './kubeadm/settings.ts';
export { validated } from './kubeadm/validated.ts';
export { type ApiServer, defineKubectl, definePeek, kubeletWell } from './kubectl.ts';
export { readRows, rowsOf, sharing } from './listing.ts';
export { type NodeView, nodeRows, nodesTemplate, nodeTemplate, parseNode } from './node-view.ts';
export {
  adminConf,
  bootstrapConf,
  caFile,
  controlPlaneManifests,
  criSocket,
  etcdData,
  etcdManifest,
  initMark,
  kubeletClientFile,
  kubeletConf,
  kubeletConfig,
  ownFolder,
  upgradeMark,
} from './paths.ts';
export { type Duties, isPort, type Port, port, portSchema, portsOf } from './ports.ts';
export { kubeletReports } from './reports.ts';
export { definitionsServed, nodesReady, rolledOut } from './rollout.ts';
export { controlPlaneParts, lastWords, manifestOf, processOf, replaced, type StaticPod } from './static-pod.ts';
export { addonsLag, type UpgradeStep, upgradeStep } from './upgrade/decide-upgrade.ts';
export {
  type Component,
  imageVersion,
  type RunningCluster,
  recordedVersion,
  runningCluster,
} from './upgrade/running.ts';
export { compareReleases, type Hindrance, skewHindrances } from './upgrade/skew.ts';
export { atLeast, minorOf } from './version.ts';
export { withFields } from './with-fields.ts';
