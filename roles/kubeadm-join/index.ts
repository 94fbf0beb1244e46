import { z } from 'zod';
import { waitForApiServer, waitForNodeRegistered, waitForStackedEtcd } from '../../kube/api/waits.ts';
import {
  controlPlaneTarget,
  findInitCandidate,
  getHostRole,
  healthyControlPlanes,
  hostApiServer,
  listControlPlanes,
  noControlPlane,
  readKubeadmState,
} from '../../kube/control-plane/nodes.ts';
import { returnToService } from '../../kube/control-plane/out-of-service.ts';
import { fromCatalogue } from '../../kube/downloads/defaults.ts';
import { awaitsRepair } from '../../kube/drift/node-state.ts';
import { diagnoseFix } from '../../kube/etcd/repairs.ts';
import { decideJoin, type JoinDecision } from '../../kube/kubeadm/decide-join.ts';
import { clusterDefaultsShape, resolveKubernetes } from '../../kube/kubeadm/defaults.ts';
import { membershipProbe } from '../../kube/kubeadm/membership.ts';
import { type ClusterSettings, clusterShape, etcdTopology, formatEndpoint } from '../../kube/kubeadm/settings.ts';
import { classifyKubeadmFiles, type HostRole, type KubeadmState } from '../../kube/kubeadm/state.ts';
import { removeKubeletFiles } from '../../kube/kubelet/local-config.ts';
import { joinMarker, kubeletConf } from '../../kube/paths.ts';
import { tryConnect } from '../../kube/query-hosts.ts';
import { startStaticPods } from '../../kube/static-pods/index.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { absent, type Context, defineRole, KonvergeError, refused } from '../../lib/index.ts';
import { type ClusterAccess, type JoinContext, runStep } from './steps.ts';

export const kubeadmJoinVars = z.strictObject(clusterShape);

const kubeadmJoinInput = kubeadmJoinVars
  .extend(clusterDefaultsShape)
  .transform(fromCatalogue((vars, catalogue) => ({ ...vars, ...resolveKubernetes(vars, catalogue) })));

const joinRole = defineRole({
  name: 'kubeadm-join',
  vars: kubeadmJoinInput,
  run: joinCluster,
});

/**
 * Joins the host to the cluster: as a control-plane node if it is in that group, otherwise as a worker. Control-plane
 * nodes must join one at a time (`oneByOne`); workers can join in parallel.
 */
export const kubeadmJoin = withDefaults(kubeadmJoinVars, joinRole);

/** Joins the host from any state. A healthy worker takes one round trip. */
async function joinCluster(context: Context, vars: ClusterSettings): Promise<void> {
  if (awaitsRepair(context)) return;
  const role = getHostRole(context.host, vars);
  const local = await readKubeadmState(context, vars);
  if (local.hasKubeletFiles === true) await removeKubeletFiles(context, vars);
  if (role === 'worker' && isJoinedWorker(local, vars)) return noteAddressMismatch(context, local);
  const cluster = await queryCluster(context, vars, role, local);
  if (cluster === undefined) return;
  if (cluster.membership === undefined && local.files.has(kubeletConf) && !isInterrupted(local))
    return context.note('no API server is ready, so the Node of this host was not checked');
  const decision = decideJoin({
    role,
    name: context.host.name,
    address: context.host.address,
    files: classifyKubeadmFiles(local.files, role, etcdTopology(vars)),
    etcdData: local.etcdData !== undefined,
    abandoned: isInterrupted(local),
    joinUnfinished: local.joinUnfinished === true,
    sameCluster:
      local.ca === undefined || cluster.membership === undefined ? undefined : local.ca === cluster.membership.ca,
    kubelet: local.kubelet,
    node: cluster.membership?.node,
    members: etcdTopology(vars) === 'external' ? undefined : (cluster.membership?.members ?? []),
  });
  await applyDecision({ context, vars, role, cluster }, decision, local);
}

const isInterrupted = (local: KubeadmState): boolean => local.resetUnfinished || local.initUnfinished;

async function applyDecision(join: JoinContext, decision: JoinDecision, local: KubeadmState): Promise<void> {
  const { context, vars, role, cluster } = join;
  if (decision.refuse !== undefined) throw refused(decision.refuse, { fix: decision.fix });
  if (decision.steps.length > 0) context.note(decision.why);
  for (const step of decision.steps) await runStep(step, join);
  if (local.joinUnfinished && !decision.steps.includes('join')) await context.ensure(absent(joinMarker));
  if (role === 'worker') {
    await context.ensure(waitForNodeRegistered(context.host));
  } else if (decision.steps.length > 0 || local.api !== 'ready') {
    await context.ensure(
      waitForApiServer(context.host.name, hostApiServer(context.host, vars)),
      waitForNodeRegistered(context.host),
    );
    if (etcdTopology(vars) === 'stacked') {
      await cluster.via.ensure(waitForStackedEtcd(context.host, controlPlaneTarget(cluster.via, vars)));
    }
    // The node, or an earlier one of this name, may have been lost while it was drained.
    await returnToService(context, vars);
  }
  if (decision.steps.length > 0 || local.joinUnfinished) await startStaticPods(context, vars);
}

/** A worker whose kubelet can read its Node through this cluster's endpoint needs no query on a control-plane node. */
function isJoinedWorker(local: KubeadmState, vars: ClusterSettings): boolean {
  const hasJoined = classifyKubeadmFiles(local.files, 'worker') === 'all' && !isInterrupted(local);
  return (
    hasJoined &&
    !local.joinUnfinished &&
    local.kubelet !== 'stopped' &&
    local.node !== undefined &&
    local.node.lease === undefined &&
    local.server === `https://${formatEndpoint(vars)}`
  );
}

function noteAddressMismatch({ host, note }: Context, { node }: KubeadmState): void {
  if (node?.internalIP === host.address) return;
  note(`the Node address is ${node?.internalIP ?? 'unset'}, but the inventory address is ${host.address}`);
}

/**
 * Reads this host's membership from a healthy control-plane node. Returns undefined under `--check` if the run would
 * initialize the cluster on this host.
 * @throws Refused if no control-plane node responds in a real run
 */
async function queryCluster(
  context: Context,
  vars: ClusterSettings,
  role: HostRole,
  local: KubeadmState,
): Promise<ClusterAccess | undefined> {
  const { name } = context.host;
  const etcd = role === 'control-plane' && etcdTopology(vars) === 'stacked';
  const controlPlanes = listControlPlanes(context.inventory, vars.controlPlaneGroup).map((host) => host.name);
  // Registered workers usually change nothing, and then share one list. Each join would make that list outdated.
  const workers = local.node === undefined ? [name] : undefined;
  const among = role === 'control-plane' ? controlPlanes : workers;
  let firstError: KonvergeError | undefined;
  // The host itself is tried last, because only another node can confirm that both are in the same cluster.
  for await (const via of healthyControlPlanes(context, vars, name)) {
    try {
      const query = { about: name, via: controlPlaneTarget(via, vars), etcd, among };
      return { via, membership: await via.read(membershipProbe(query)) };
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

// Exported by earlier releases.
export {
  /** @deprecated Internal. */ bootstrapToken,
  /** @deprecated Internal. */ revokeJoinCredentials as joinDataRevoked,
} from '../../kube/kubeadm/join-credentials.ts';
