import { asKonvergeError, type Context, type HostHandle, refused } from '../../lib/index.ts';
import {
  controlPlaneTarget,
  defineStackedEtcdctl,
  drainPrecondition,
  etcdStateProbe,
  etcdTopology,
  findHealthyControlPlane,
  hostApiServer,
  kubeletHeartbeatProbe,
  membershipProbe,
  readKubeadmState,
  resetPrecondition,
} from '../../lib/kubernetes/internal.ts';
import { decideLeave } from './decide-leave.ts';
import { type Farewell, takeStep } from './steps.ts';
import type { KubeadmLeaveVars, LeavingHost } from './vars.ts';

/** One host after the other; the first healthy control plane acts, the others have nothing to do. @throws Refused */
export async function leaveCluster(context: Context, vars: KubeadmLeaveVars): Promise<void> {
  if (vars.leaving.length === 0) return;
  const via = await findHealthyControlPlane(context, vars);
  if (via === undefined) {
    throw refused('no control plane that stays has a ready API server', {
      fix: 'hosts are taken out of a cluster that works: run npx konverge site first; to give up the whole cluster, npx konverge reset',
    });
  }
  if (via.host.name !== context.host.name) return;
  for (const host of vars.leaving) await leave(context, via, host, vars);
}

async function leave(context: Context, via: HostHandle, host: LeavingHost, vars: KubeadmLeaveVars): Promise<void> {
  const own = await ifAlive(() => context.on(host.name));
  const side = controlPlaneTarget(via, vars);
  const stacked = etcdTopology(vars) === 'stacked';
  const witness = await via.read(membershipProbe({ about: host.name, via: side, etcd: false }));
  const etcd = stacked ? await via.read(etcdStateProbe(defineStackedEtcdctl(side))) : undefined;
  const seen = own && (await readKubeadmState(own, vars));
  const { node } = witness;
  // A machine that has just been switched off counts as Ready for a while.
  const isEcho = own === undefined && node?.ready === true && !(await via.read(kubeletHeartbeatProbe(host.name, side)));
  const decision = decideLeave({
    name: host.name,
    address: host.address,
    own: seen && {
      sameCluster: seen.ca === undefined ? undefined : seen.ca === witness.ca,
      kubeletRuns: seen.kubelet !== 'stopped',
    },
    node: isEcho ? { ...node, ready: false } : node,
    members: etcd?.members,
  });
  if (decision.refuse !== undefined) throw refused(decision.refuse, { fix: decision.fix });
  // Found now, or it would be found when the host is half out.
  if (decision.steps.includes('drain')) {
    await via.ensure(drainPrecondition(host.name, side, { evenAlone: vars.deleteAlone }));
  }
  await own?.ensure(resetPrecondition({ name: host.name, api: hostApiServer(host, vars) }, vars));
  for (const note of decision.notes) context.note(note);
  const farewell: Farewell = { host, own, via, etcd, vars };
  for (const step of decision.steps) await takeStep(step, farewell);
}

/** undefined = nobody answers there. What else goes wrong (a login, another run on that host) is no sign of death. */
async function ifAlive(ask: () => Promise<HostHandle>): Promise<HostHandle | undefined> {
  try {
    return await ask();
  } catch (error) {
    if (asKonvergeError(error).code === 'Unreachable') return undefined;
    throw error;
  }
}
