import { type Context, type HostHandle, KonvergeError, refused } from '../../lib/index.ts';
import {
  type ClusterMembership,
  controlPlaneTarget,
  etcdTopology,
  findInitCandidate,
  type HostRole,
  healthyControlPlanes,
  membershipProbe,
  tryConnect,
} from '../../lib/kubernetes/internal.ts';
import type { KubeadmJoinVars } from './vars.ts';

/** The control plane that speaks for the cluster, and what it says of the host. */
export interface ClusterSide {
  readonly via: HostHandle;
  /** undefined under `--check`, when the cluster would only come to be in this run */
  readonly witness: ClusterMembership | undefined;
}

/**
 * Asks the cluster about this host; undefined when the cluster would be started on this very host by this run
 * (`--check`). @throws Refused when no control plane answers in a real run
 */
export async function askCluster(
  context: Context,
  vars: KubeadmJoinVars,
  role: HostRole,
): Promise<ClusterSide | undefined> {
  const { name } = context.host;
  const etcd = role === 'control-plane' && etcdTopology(vars) === 'stacked';
  let silent: KonvergeError | undefined;
  // Itself only as the last resort: another one can tell whether it is in the same cluster.
  for await (const via of healthyControlPlanes(context, vars, name)) {
    try {
      return {
        via,
        witness: await via.read(membershipProbe({ about: name, via: controlPlaneTarget(via, vars), etcd })),
      };
    } catch (error) {
      // Its API server answers, and etcd beside it cannot be asked: its containerd or kubelet is down.
      if (!(error instanceof KonvergeError) || error.code !== 'ProbeFailed') throw error;
      silent ??= error;
    }
  }
  if (silent !== undefined) throw silent;
  const candidate = findInitCandidate(context, vars);
  if (!context.check || candidate === undefined) {
    throw refused('no control plane with a ready API server can be reached', {
      fix: 'a cluster is joined through any healthy control plane: look at the play before this one (kubeadm-init)',
    });
  }
  const future = candidate === name ? undefined : await tryConnect(context, candidate);
  return future === undefined ? undefined : { via: future, witness: undefined };
}
