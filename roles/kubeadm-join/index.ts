import { waitForApiServer, waitForNodeRegistered, waitForStackedEtcd } from '../../kube/api/waits.ts';
import { controlPlaneTarget, getHostRole, hostApiServer, readKubeadmState } from '../../kube/control-plane/nodes.ts';
import { returnToService } from '../../kube/control-plane/out-of-service.ts';
import { awaitsRepair } from '../../kube/drift/node-state.ts';
import { isNewHost } from '../../kube/kubeadm/decide-join.ts';
import { withRunningVersion } from '../../kube/kubeadm/defaults.ts';
import { etcdTopology } from '../../kube/kubeadm/settings.ts';
import type { KubeadmState } from '../../kube/kubeadm/state.ts';
import { removeKubeletFiles } from '../../kube/kubelet/local-config.ts';
import { joinMarker } from '../../kube/paths.ts';
import { startStaticPods } from '../../kube/static-pods/index.ts';
import { absent, type Context, defineRole, refused } from '../../lib/index.ts';
import { queryCluster } from './cluster-access.ts';
import { hasCredentials, isJoinedWorker } from './host-state.ts';
import { decideSteps, type JoinContext, runStep } from './steps.ts';
import { type KubeadmJoinVars, kubeadmJoinVars } from './vars.ts';

/**
 * Joins the host to the cluster: as a control-plane node if it is in that group, otherwise as a worker. Control-plane
 * nodes must join one at a time (`oneByOne`); workers can join in parallel.
 */
export const kubeadmJoin = defineRole({
  name: 'kubeadm-join',
  vars: kubeadmJoinVars,
  run: async (context, vars) => joinCluster(context, await withRunningVersion(context, vars)),
});

/** Joins the host from any state. A healthy worker takes one round trip. */
async function joinCluster(context: Context, vars: KubeadmJoinVars): Promise<void> {
  // With `--check`, the host still has the damage that an earlier role would have repaired.
  if (awaitsRepair(context)) return;

  const role = getHostRole(context.host, vars);
  const local = await readKubeadmState(context, vars);
  // These are the files that konverge wrote for kubelet flags, which go once the vars have no kubelet settings.
  if (local.hasKubeletFiles === true) await removeKubeletFiles(context, vars);

  // A joined worker needs none of the steps below.
  if (role === 'worker' && isJoinedWorker(local, vars)) return noteAddressMismatch(context, local);

  const cluster = await queryCluster(context, vars, role, local);
  // With `--check`, this host would have initialized the cluster.
  if (cluster === undefined) return;
  if (cluster.membership === undefined && hasCredentials(local))
    return context.note('no API server is ready, so the Node of this host was not checked');

  const join: JoinContext = { context, vars, role, cluster };
  const decision = decideSteps(join, local);
  if (decision.refuse !== undefined) throw refused(decision.refuse, { fix: decision.fix });

  // The host joins in this run if the steps include `join`. The other steps repair a damaged or half-joined host.
  // decide-join.ts chooses them, and steps.ts runs them.
  const hasSteps = decision.steps.length > 0;
  if (hasSteps && (context.check || !isNewHost(decision))) context.note(decision.why);
  for (const step of decision.steps) await runStep(step, join);
  // The step `join` removes the marker itself.
  if (local.joinUnfinished && !decision.steps.includes('join')) await context.ensure(absent(joinMarker));

  if (role === 'worker') await context.ensure(waitForNodeRegistered(context.host));
  else if (hasSteps || local.api !== 'ready') await finishControlPlane(join);

  // Those of the var `staticPods`, not kubeadm's.
  if (hasSteps || local.joinUnfinished) await startStaticPods(context, vars);
}

/** Waits for the API server, Node and etcd member of this host, and then lets it receive traffic. */
async function finishControlPlane({ context, vars, cluster }: JoinContext): Promise<void> {
  const { host } = context;
  await context.ensure(waitForApiServer(host.name, hostApiServer(host, vars)), waitForNodeRegistered(host));
  if (etcdTopology(vars) === 'stacked')
    await cluster.via.ensure(waitForStackedEtcd(host, controlPlaneTarget(cluster.via, vars)));

  // The node, or an earlier one of this name, may have been lost while it was drained.
  await returnToService(context, vars);
}

function noteAddressMismatch({ host, note }: Context, { node }: KubeadmState): void {
  if (node?.internalIP === host.address) return;
  note(`the Node address is ${node?.internalIP ?? 'unset'}, but the inventory address is ${host.address}`);
}
