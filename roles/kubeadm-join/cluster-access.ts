import {
  controlPlaneTarget,
  findInitCandidate,
  healthyControlPlanes,
  listControlPlanes,
  noControlPlane,
} from '../../kube/control-plane/nodes.ts';
import { diagnoseFix } from '../../kube/etcd/repairs.ts';
import {
  type ClusterMembership,
  membershipProbe,
  membershipProbeWithoutHealth,
} from '../../kube/kubeadm/membership.ts';
import { type ClusterSettings, etcdTopology } from '../../kube/kubeadm/settings.ts';
import type { HostRole, KubeadmState } from '../../kube/kubeadm/state.ts';
import { tryConnect } from '../../kube/query-hosts.ts';
import { type Context, type HostHandle, KonvergeError, refused } from '../../lib/index.ts';
import { isComplete } from './host-state.ts';

/** The control-plane node through which a host joins, and that node's view of the host. */
export interface ClusterAccess {
  readonly via: HostHandle;
  /** Undefined under `--check` if the cluster does not exist yet. */
  readonly membership: ClusterMembership | undefined;
}

/**
 * Reads this host's membership from a healthy control-plane node. Returns undefined under `--check` if the run would
 * initialize the cluster on this host.
 * @throws Refused if no control-plane node responds in a real run
 */
export async function queryCluster(
  context: Context,
  vars: ClusterSettings,
  role: HostRole,
  local: KubeadmState,
): Promise<ClusterAccess | undefined> {
  const { name } = context.host;
  const etcd = role === 'control-plane' && etcdTopology(vars) === 'stacked';
  // The health of the members matters only before one is replaced, which happens to no complete node.
  const createProbe = isComplete(local, role, vars) ? membershipProbeWithoutHealth : membershipProbe;
  const controlPlanes = listControlPlanes(context.inventory, vars.controlPlaneGroup).map((host) => host.name);
  // Registered workers usually change nothing, and then share one list. Each join would make that list outdated.
  const workers = local.node === undefined ? [name] : undefined;
  const among = role === 'control-plane' ? controlPlanes : workers;

  let firstError: KonvergeError | undefined;
  // The host itself is tried last, because only another node can confirm that both are in the same cluster.
  for await (const via of healthyControlPlanes(context, vars, name)) {
    try {
      const query = { about: name, via: controlPlaneTarget(via, vars), etcd, among };
      return { via, membership: await via.read(createProbe(query)) };
    } catch (error) {
      // The API server responds but its etcd pod cannot be queried: containerd or the kubelet is down on that node.
      if (!(error instanceof KonvergeError) || error.code !== 'ProbeFailed') throw error;
      firstError ??= error;
    }
  }
  if (firstError !== undefined) throw firstError;

  const candidate = findInitCandidate(context, vars);
  if (!context.check || candidate === undefined) {
    throw refused(noControlPlane, {
      fix: `check the kubeadm-init play for errors, or ${diagnoseFix}`,
    });
  }

  const initNode = candidate === name ? undefined : await tryConnect(context, candidate);
  return initNode === undefined ? undefined : { via: initNode, membership: undefined };
}
