// Names that a release exported from 'konverge/kubernetes' and that have since been renamed or made internal.

export {
  /** @deprecated Internal. */ configMapEntry as configMapHas,
  /** @deprecated Internal. */ mergeConfigFields as withFields,
} from '../../kube/api/component-config.ts';
export {
  /** @deprecated Internal. */ dnsSpread,
  /** @deprecated Internal. */ plannedDnsSpread as dnsSpreadLater,
} from '../../kube/api/dns-spread.ts';
export {
  /** @deprecated Internal. */ checkKubeletHealth as kubeletWell,
  /** @deprecated Internal. */ defineCurlAsKubelet as definePeek,
} from '../../kube/api/kubectl.ts';
export {
  /** @deprecated Internal. */ jsonpathRows as rowsOf,
  /** @deprecated Internal. */ readRows,
  /** @deprecated Internal. */ withSharedListing as sharing,
} from '../../kube/api/listing.ts';
export {
  /** @deprecated Internal. */ deleteNode as nodeForgotten,
  /** @deprecated Internal. */ kubeletHeartbeatProbe as kubeletReports,
  /** @deprecated Internal. */ type NodeSummary as NodeView,
  /** @deprecated Internal. */ nodeRows,
  /** @deprecated Internal. */ nodesTemplate,
  /** @deprecated Internal. */ nodeTemplate,
  /** @deprecated Internal. */ parseNode,
} from '../../kube/api/nodes.ts';
export {
  /** @deprecated Internal. */ waitForApiServer as apiReady,
  /** @deprecated Use `waitForCrds`. */ waitForCrds as definitionsServed,
  /** @deprecated Internal. */ waitForEtcdMember as etcdSettled,
  /** @deprecated Internal. */ waitForNodeNotReady as nodeNotReady,
  /** @deprecated Internal. */ waitForNodeRegistered as nodeRegistered,
  /** @deprecated Use `waitForNodesReady`. */ waitForNodesReady as nodesReady,
  /** @deprecated Use `waitForRollout`. */ waitForRollout as rolledOut,
} from '../../kube/api/waits.ts';
export {
  /** @deprecated Use `ControlPlaneAccess`. */ type ControlPlaneAccess as Whereabouts,
  /** @deprecated Internal. */ controlPlaneTarget as viaOf,
  /** @deprecated Use `findHealthyControlPlane`. */ findHealthyControlPlane as healthyControlPlane,
  /** @deprecated Internal. */ findInitCandidate as initCandidate,
  /** @deprecated Internal. */ getHostRole as roleOf,
  /** @deprecated Internal. */ healthyControlPlanes,
  /** @deprecated Use `hostApiServer`. */ hostApiServer as apiOf,
  /** @deprecated Internal. */ isHealthyControlPlane as isHealthy,
  /** @deprecated Internal. */ listControlPlanes as controlPlanesOf,
  /** @deprecated Internal. */ readKubeadmState as witnessOf,
} from '../../kube/control-plane/nodes.ts';
export {
  /** @deprecated Internal. */ controlPlaneComponents as controlPlaneParts,
  /** @deprecated Internal. */ printCrashLogs as lastWords,
  /** @deprecated Internal. */ printStaticPodPid as processOf,
  /** @deprecated Internal. */ type StaticPod,
  /** @deprecated Internal. */ staticPodManifestPath as manifestOf,
} from '../../kube/control-plane/static-pod.ts';
export {
  /** @deprecated Internal. */ replaceStaticPod as replaced,
} from '../../kube/control-plane/static-pod-lifecycle.ts';
export {
  /** @deprecated Internal. */ type Cordon,
  /** @deprecated Internal. */ uncordonedNode as cordonReturned,
} from '../../kube/drain/cordon.ts';
export {
  /** @deprecated Internal. */ drainPreviewProbe as drainOutlook,
} from '../../kube/drain/state.ts';
export {
  /** @deprecated Internal. */ type EndpointState,
  /** @deprecated Internal. */ endpointStateProbe as endpointState,
  /** @deprecated Internal. */ waitForEndpointOpen as endpointOpen,
  /** @deprecated Internal. */ waitForEndpointReady as endpointReady,
} from '../../kube/endpoint/readiness.ts';
export {
  /** @deprecated Internal. */ defineEtcdTools as etcdPrograms,
  /** @deprecated Internal. */ defineExternalEtcdctl as clientEtcdctl,
  /** @deprecated Internal. */ defineStackedEtcdctl as podEtcdctl,
  /** @deprecated Internal. */ etcdClientOptions as etcdAccess,
  /** @deprecated Internal. */ etcdctlPath,
  /** @deprecated Internal. */ installEtcdTools as withEtcdPrograms,
} from '../../kube/etcd/etcdctl.ts';
export {
  /** @deprecated Internal. */ promoteEtcdMember as memberPromoted,
  /** @deprecated Internal. */ removeEtcdMember as memberRemoved,
  /** @deprecated Internal. */ transferLeadership as ledByAnother,
} from '../../kube/etcd/member-changes.ts';
export {
  /** @deprecated Internal. */ checkMemberRemoval as removal,
  /** @deprecated Internal. */ describeMember as nameOf,
  /** @deprecated Internal. */ type EtcdMember,
  /** @deprecated Internal. */ etcdPeerUrl as peerUrlOf,
  /** @deprecated Internal. */ parseEtcdJson as parseBigJson,
  /** @deprecated Internal. */ parseMembers,
  /** @deprecated Internal. */ quorumSize as quorumOf,
  /** @deprecated Internal. */ type RemovalCheck as RemovalSum,
} from '../../kube/etcd/members.ts';
export {
  /** @deprecated Internal. */ type EtcdState as EtcdView,
  /** @deprecated Internal. */ etcdStateProbe as etcdView,
  /** @deprecated Internal. */ findEtcdProblems as etcdFindings,
  /** @deprecated Internal. */ findLeader as leaderOf,
  /** @deprecated Internal. */ type MemberStatus,
  /** @deprecated Internal. */ raftLag as lagOf,
} from '../../kube/etcd/state.ts';
export {
  /** @deprecated Internal. */ buildInitConfig as initConfig,
  /** @deprecated Internal. */ buildJoinConfig as joinConfig,
  /** @deprecated Internal. */ caCertHash,
  /** @deprecated Internal. */ type Machine,
  /** @deprecated Internal. */ validateKubeadmConfig as validated,
} from '../../kube/kubeadm/config.ts';
export {
  /** @deprecated Internal. */ findEtcdMember as memberOf,
  /** @deprecated Internal. */ type JoinState as Witnesses,
  /** @deprecated Internal. */ type JoinStep,
} from '../../kube/kubeadm/decide-join.ts';
export {
  /** @deprecated Internal. */ type ClusterMembership as ClusterWitness,
  /** @deprecated Internal. */ membershipProbe as clusterWitness,
} from '../../kube/kubeadm/membership.ts';
export {
  /** @deprecated Internal. */ resetHost,
  /** @deprecated Internal. */ resetPrecondition as resettable,
} from '../../kube/kubeadm/reset.ts';
export {
  /** @deprecated Internal. */ type ClusterSettings,
  /** @deprecated Internal. */ clusterShape,
  /** @deprecated Internal. */ type ExternalEtcd,
  /** @deprecated Internal. */ etcdTopology as topologyOf,
  /** @deprecated Internal. */ externalEtcdSchema,
  /** @deprecated Internal. */ formatEndpoint as endpointOf,
  /** @deprecated Internal. */ kubeadmSettings,
  /** @deprecated Internal. */ stackedEtcdDataDir as memberDataOf,
  /** @deprecated Internal. */ type Taint,
  /** @deprecated Internal. */ type Topology,
} from '../../kube/kubeadm/settings.ts';
export {
  /** @deprecated Internal. */ classifyKubeadmFiles as fileState,
  /** @deprecated Internal. */ type HostRole,
  /** @deprecated Internal. */ hasOnlyCaFiles as onlyAuthority,
  /** @deprecated Internal. */ type KubeadmState as HostWitness,
  /** @deprecated Internal. */ kubeadmStateProbe as hostWitness,
} from '../../kube/kubeadm/state.ts';
export {
  /** @deprecated Internal. */ applyClusterManifest as applyFromOne,
  /** @deprecated Internal. */ type ClusterManifest,
  /** @deprecated Internal. */ parseDocuments as documentsOf,
} from '../../kube/manifests/cluster-manifest.ts';
export {
  /** @deprecated Internal. */ bootstrapConf,
  /** @deprecated Internal. */ caFile,
  /** @deprecated Internal. */ controlPlaneManifests,
  /** @deprecated Internal. */ criSocket,
  /** @deprecated Internal. */ defaultEtcdDataDir as etcdData,
  /** @deprecated Internal. */ etcdManifest,
  /** @deprecated Internal. */ initMarker as initMark,
  /** @deprecated Internal. */ kubeletClientFile,
  /** @deprecated Internal. */ kubeletConf,
  /** @deprecated Internal. */ kubeletConfig,
  /** @deprecated Internal. */ markerDir as ownFolder,
  /** @deprecated Internal. */ upgradeMarker as upgradeMark,
} from '../../kube/paths.ts';
export {
  /** @deprecated Internal. */ definePort as port,
  /** @deprecated Internal. */ includesTcpPort as isPort,
  /** @deprecated Internal. */ type NodeRoles as Duties,
  /** @deprecated Internal. */ type Port,
  /** @deprecated Internal. */ portSchema,
  /** @deprecated Internal. */ requiredPorts as portsOf,
} from '../../kube/ports.ts';
export {
  /** @deprecated Internal. */ awaitBoth as both,
  /** @deprecated Internal. */ type HostQueryResult as Answer,
  /** @deprecated Internal. */ ifReachable,
  /** @deprecated Internal. */ listOtherHosts as othersOf,
  /** @deprecated Internal. */ queryHosts as askHosts,
  /** @deprecated Internal. */ tryConnect as reachOf,
} from '../../kube/query-hosts.ts';
export {
  /** @deprecated Internal. */ type ClusterVersions as RunningCluster,
  /** @deprecated Internal. */ type ControlPlanePod as Component,
  /** @deprecated Internal. */ clusterVersionsProbe as runningCluster,
  /** @deprecated Internal. */ configuredVersion as recordedVersion,
  /** @deprecated Internal. */ decideUpgradeStep as upgradeStep,
  /** @deprecated Internal. */ needsAddonUpgrade as addonsLag,
  /** @deprecated Internal. */ parseImageVersion as imageVersion,
  /** @deprecated Internal. */ type UpgradeStep,
} from '../../kube/upgrade/versions.ts';
export {
  /** @deprecated Internal. */ compareVersions as compareReleases,
  /** @deprecated Internal. */ minorVersion as minorOf,
} from '../../lib/core/version.ts';
export {
  /** @deprecated Internal. */ atLeast,
  /** @deprecated Internal. */ type Decision,
  /** @deprecated Internal. */ type DrainOptions,
  /** @deprecated Internal. */ decide,
  /** @deprecated Internal. */ drainable,
  /** @deprecated Internal. */ drained,
  /** @deprecated Internal. */ type Hindrance,
  /** @deprecated Internal. */ onlyIn,
  /** @deprecated Internal. */ skewHindrances,
} from '../kubernetes.ts';
