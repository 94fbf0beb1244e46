import { command, type Resource, sh } from 'konverge';
import { defineKubectl } from 'konverge/kubernetes';
import { parse, stringify } from 'yaml';
import { deprecated } from '../../lib/core/deprecation.ts';

deprecated("'konverge/roles/kubeadm'", "import from 'konverge/kubernetes' (planned: from 'konverge')");

/** @deprecated Import from 'konverge'. */
export { planned } from 'konverge';
/** @deprecated Import from 'konverge/kubernetes'. */
export {
  type ApiServer,
  adminConf,
  apiOf,
  apiReady,
  atLeast,
  type ClusterSettings,
  type ClusterWitness,
  caCertHash,
  caFile,
  clientEtcdctl,
  clusterShape,
  clusterWitness,
  controlPlanesOf,
  type Decision,
  decide,
  defineKubectl,
  type EndpointState,
  type EtcdMember,
  type ExternalEtcd,
  endpointOf,
  endpointOpen,
  endpointReady,
  endpointState,
  etcdctlPath,
  etcdManifest,
  etcdSettled,
  externalEtcdSchema,
  fileState,
  type HostRole,
  type HostWitness,
  healthyControlPlane,
  hostWitness,
  ifReachable,
  initCandidate,
  initConfig,
  initMark,
  isHealthy,
  type JoinStep,
  joinConfig,
  kubeletConf,
  type Machine,
  memberDataOf,
  memberOf,
  memberPromoted,
  memberRemoved,
  type NodeView,
  nameOf,
  nodeForgotten,
  nodeNotReady,
  nodeRegistered,
  nodesTemplate,
  onlyAuthority,
  ownFolder,
  parseBigJson,
  parseMembers,
  parseNode,
  peerUrlOf,
  podEtcdctl,
  quorumOf,
  reachOf,
  removal,
  resetHost,
  roleOf,
  type Taint,
  type Topology,
  topologyOf,
  viaOf,
  type Whereabouts,
  type Witnesses,
  witnessOf,
} from 'konverge/kubernetes';

/** @deprecated Use `fields.version` from 'konverge'. */
export const versionPattern = /^\d+\.\d+\.\d+$/;

/**
 * Removes a host from `ClusterStatus` in the ConfigMap kubeadm-config. Returns undefined if it is not listed.
 * @deprecated kubeadm 1.22 and later have no ClusterStatus: delete the call.
 */
export function statusForgotten(
  name: string,
  clusterStatus: string,
  via: Parameters<typeof defineKubectl>[0],
): Resource<unknown> | undefined {
  const desired = withoutEndpoint(clusterStatus, name);
  if (desired === undefined) return undefined;
  const patch = JSON.stringify({ data: { ClusterStatus: desired } });
  return command(`${name} removed from the ClusterStatus of kubeadm-config`, {
    unless: sh`${defineKubectl(via)}
status=$(k -n kube-system get configmap kubeadm-config -o 'jsonpath={.data.ClusterStatus}') || exit 1
[ "$status" = ${desired.trimEnd()} ]`,
    run: sh`${defineKubectl(via)}
k -n kube-system patch configmap kubeadm-config --type merge -p ${patch}`,
  });
}

/** Returns the YAML of a ClusterStatus without this host, or undefined if the host is not listed. */
function withoutEndpoint(clusterStatus: string, name: string): string | undefined {
  if (clusterStatus.trim() === '') return undefined;
  const status: unknown = parse(clusterStatus);
  if (!isRecord(status) || !isRecord(status['apiEndpoints']) || !(name in status['apiEndpoints'])) return undefined;
  const { [name]: _, ...apiEndpoints } = status['apiEndpoints'];
  return stringify({ ...status, apiEndpoints }, { version: '1.1', lineWidth: 0 });
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
