import { type Context, refused } from '../../lib/index.ts';
import {
  classifyKubeadmFiles,
  controlPlaneTarget,
  decideJoin,
  defineStackedEtcdctl,
  etcdTopology,
  formatEndpoint,
  getHostRole,
  type HostRole,
  hostApiServer,
  type JoinDecision,
  type KubeadmState,
  readKubeadmState,
  waitForApiServer,
  waitForEtcdMember,
  waitForNodeRegistered,
} from '../../lib/kubernetes/internal.ts';
import { askCluster, type ClusterSide } from './cluster-side.ts';
import { etcdLogOf, takeStep } from './steps.ts';
import type { KubeadmJoinVars } from './vars.ts';

/** Brings the host into the cluster from whatever state it is in; one round trip when it is a healthy worker already. */
export async function joinCluster(context: Context, vars: KubeadmJoinVars): Promise<void> {
  const role = getHostRole(context.host, vars);
  const own = await readKubeadmState(context, vars);
  if (role === 'worker' && isSettledWorker(own, vars)) return sayAddress(context, own);
  const side = await askCluster(context, vars, role);
  if (side === undefined) return;
  const decision = decideJoin({
    role,
    name: context.host.name,
    address: context.host.address,
    files: classifyKubeadmFiles(own.files, role, etcdTopology(vars)),
    etcdData: own.etcdData !== undefined,
    abandoned: own.resetUnfinished || own.initUnfinished,
    sameCluster: own.ca === undefined || side.witness === undefined ? undefined : own.ca === side.witness.ca,
    kubelet: own.kubelet,
    node: side.witness?.node,
    members: etcdTopology(vars) === 'external' ? undefined : (side.witness?.members ?? []),
  });
  await follow(context, vars, { role, own, side, decision });
}

interface Way {
  readonly role: HostRole;
  readonly own: KubeadmState;
  readonly side: ClusterSide;
  readonly decision: JoinDecision;
}

async function follow(context: Context, vars: KubeadmJoinVars, { role, own, side, decision }: Way): Promise<void> {
  if (decision.refuse !== undefined) throw refused(decision.refuse, { fix: decision.fix });
  if (decision.steps.length > 0) context.note(decision.why);
  for (const step of decision.steps) await takeStep(step, { context, vars, role, side });
  if (role === 'worker') {
    await context.ensure(waitForNodeRegistered(context.host));
  } else if (decision.steps.length > 0 || own.api !== 'ready') {
    await context.ensure(
      waitForApiServer(context.host.name, hostApiServer(context.host, vars)),
      waitForNodeRegistered(context.host),
    );
    if (etcdTopology(vars) === 'external') return;
    const etcdctl = defineStackedEtcdctl(controlPlaneTarget(side.via, vars));
    await side.via.ensure(waitForEtcdMember(context.host, etcdctl, etcdLogOf(context.host)));
  }
}

/** Its own kubelet vouches for it, through this cluster’s endpoint: nobody else need be asked. */
function isSettledWorker(own: KubeadmState, vars: KubeadmJoinVars): boolean {
  const member = classifyKubeadmFiles(own.files, 'worker') === 'all' && !own.resetUnfinished && !own.initUnfinished;
  return (
    member &&
    own.kubelet !== 'stopped' &&
    own.node !== undefined &&
    own.node.lease === undefined &&
    own.server === `https://${formatEndpoint(vars)}`
  );
}

function sayAddress({ host, note }: Context, { node }: KubeadmState): void {
  if (node?.internalIP === host.address) return;
  note(`its Node has the address ${node?.internalIP ?? 'none'}, the inventory says ${host.address}`);
}
