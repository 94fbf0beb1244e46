import { z } from 'zod';
import { ignoreAdmissionErrors } from '../../kube/api/admission.ts';
import { defineKubectl } from '../../kube/api/kubectl.ts';
import { deleteNode, kubeletHeartbeatProbe } from '../../kube/api/nodes.ts';
import { waitForStackedEtcd } from '../../kube/api/waits.ts';
import { userKubeconfigAbsent } from '../../kube/certificates/user-kubeconfig.ts';
import {
  controlPlaneTarget,
  hostApiServer,
  readKubeadmState,
  requireControlPlane,
} from '../../kube/control-plane/nodes.ts';
import { drainNode, drainPrecondition } from '../../kube/drain/drain.ts';
import { noteInterruptions } from '../../kube/drain/interruptions.ts';
import { checkDrainAdmission } from '../../kube/drain/obstacles.ts';
import { workloadSeconds } from '../../kube/drain/options.ts';
import { drainStateProbe } from '../../kube/drain/state.ts';
import { checkBackends } from '../../kube/endpoint/local-haproxy.ts';
import { waitForEndpointReady } from '../../kube/endpoint/readiness.ts';
import { defineStackedEtcdctl } from '../../kube/etcd/etcdctl.ts';
import { removeEtcdMember, transferLeadership } from '../../kube/etcd/member-changes.ts';
import type { EtcdMember } from '../../kube/etcd/members.ts';
import { diagnoseFix } from '../../kube/etcd/repairs.ts';
import { type EtcdState, findLeader, readStackedEtcd } from '../../kube/etcd/state.ts';
import { findEtcdMember } from '../../kube/kubeadm/decide-join.ts';
import { membershipProbe } from '../../kube/kubeadm/membership.ts';
import { resetPrecondition } from '../../kube/kubeadm/reset.ts';
import { resetNode } from '../../kube/kubeadm/reset-node.ts';
import { clusterShape, etcdTopology } from '../../kube/kubeadm/settings.ts';
import type { HostRole } from '../../kube/kubeadm/state.ts';
import { noteUnremovable } from '../../kube/network/plugin-leftovers.ts';
import {
  readEndpointPods,
  requireOtherInstance,
  stoppedEndpointPods,
  waitForAddressRelease,
} from '../../kube/static-pods/endpoint.ts';
import {
  asKonvergeError,
  type Context,
  type HostHandle,
  type HostView,
  type Resource,
  refused,
  service,
  sh,
  waitFor,
} from '../../lib/index.ts';
import { assertNoProblems } from '../../lib/internal.ts';
import { kubeconfig } from '../kubeconfig/index.ts';
import { removeScheduledBackups } from './backups.ts';
import { decideLeave, type LeaveStep } from './decide-leave.ts';
import { localClaimsProbe } from './local-volumes.ts';

export const kubeadmLeaveVars = z.strictObject({
  ...clusterShape,
  leaving: z
    .array(
      z.strictObject({
        name: z.string(),
        address: z.string(),
        groups: z.array(z.string()),
        kubeconfigUsers: kubeconfig.schema.shape.users.describe(
          'users whose copy of admin.conf is deleted from a control-plane node',
        ),
      }),
    )
    .describe('hosts to remove, including those that no longer exist'),
  drainSeconds: z.int().positive().default(300).describe('drain timeout for each host, in seconds'),
  deleteUnmanagedPods: z
    .boolean()
    .default(false)
    .describe('also delete pods that have no controller; otherwise they block the removal'),
  abandonLocalVolumes: z
    .boolean()
    .default(false)
    .describe('also remove hosts that have the volumes of bound claims; otherwise those block the removal'),
  workloadSeconds,
  ignoreAdmissionErrors,
});

type KubeadmLeaveVars = z.output<typeof kubeadmLeaveVars>;
type LeavingHost = KubeadmLeaveVars['leaving'][number];

/** Removes the hosts one at a time, on the first healthy control-plane node only. */
export async function leaveCluster(context: Context, vars: KubeadmLeaveVars): Promise<void> {
  if (vars.leaving.length === 0) return;
  const via = await requireControlPlane(context, vars, diagnoseFix);
  if (via.host.name !== context.host.name) return;
  await checkLocalVolumes(context, vars);
  const controlPlanes = vars.leaving.filter(({ groups }) => groups.includes(vars.controlPlaneGroup));
  if (controlPlanes.length > 0 && vars.endpointMode === 'node-local')
    await checkBackends(context, vars.controlPlaneGroup);
  if (controlPlanes.length > 0 && vars.endpointMode === 'external')
    context.note(
      `remove ${controlPlanes.map(({ address }) => address).join(', ')} from the backends of your load balancer`,
    );
  const removed: EtcdMember[] = [];
  for (const host of await orderRemovals(context, via, vars)) {
    const state = await readEtcd(via, vars);
    // Under --check, the members of the previous hosts are still listed.
    const etcd = state && {
      ...state,
      members: state.members.filter(({ id }) => !removed.some((other) => other.id === id)),
    };
    const { handle, steps, notes } = await planRemoval(context, { host, via, etcd, vars });
    for (const note of notes) context.note(note);
    if (handle !== undefined) await noteUnremovable(handle, context.note);
    for (const step of steps) await runStep(context, step, { host, handle, via, etcd, vars });
    const member = findEtcdMember({ ...host, members: etcd?.members });
    if (member !== undefined) removed.push(member);
  }
  await noteInterruptions(context, { read: via.read, api: hostApiServer(via.host, vars) });
}

/**
 * Removes the current host, which has joined as `from` and will join again under the same name. `onceDrained` runs before the
 * first step that cannot be undone.
 */
export async function leaveToRejoin(
  context: Context,
  vars: KubeadmLeaveVars,
  from: HostRole,
  onceDrained: () => Promise<void>,
): Promise<void> {
  const host = { ...context.host, groups: from === 'worker' ? ['workers'] : [vars.controlPlaneGroup] };
  const via = await requireControlPlane(context, vars, 'recover a control-plane node first', host.name);
  const removal = { host, via, etcd: await readEtcd(via, vars), vars, rejoinsFrom: from };
  const { handle, steps, notes } = await planRemoval(context, removal);
  for (const note of notes) context.note(note);
  const firstFinal = steps.find((step) => step !== 'release-vip' && step !== 'drain');
  for (const step of steps) {
    if (step === firstFinal) await onceDrained();
    await runStep(context, step, { ...removal, handle });
  }
  await noteInterruptions(context, { read: via.read, api: hostApiServer(via.host, vars) }, host.name);
}

/** A pod whose claim is bound to a volume of a removed Node stays Pending. @throws Refused */
async function checkLocalVolumes({ host, read, note }: Context, vars: KubeadmLeaveVars): Promise<void> {
  const names = vars.leaving.map(({ name }) => name);
  const claims = await read(localClaimsProbe(names, hostApiServer(host, vars)));
  if (claims.length === 0) return;
  const message = `the data of these claims is only on ${names.join(', ')}: ${claims.join(', ')}`;
  if (vars.abandonLocalVolumes) return note(message);
  throw refused(message, { fix: 'move the data and delete the claims, or add --abandon-local-volumes' });
}

const readEtcd = async (via: HostHandle, vars: KubeadmLeaveVars): Promise<EtcdState | undefined> =>
  etcdTopology(vars) === 'stacked' ? readStackedEtcd(via, vars) : undefined;

/**
 * Checks all hosts before the first is removed, so that a refusal does not leave etcd with an even number of members.
 * Hosts with a failed member come first, because removing a healthy one before them could cost the quorum.
 */
async function orderRemovals(
  context: Context,
  via: HostHandle,
  vars: KubeadmLeaveVars,
): Promise<readonly LeavingHost[]> {
  for (const host of vars.leaving) {
    const { steps } = await planRemoval(context, { host, via, etcd: undefined, vars });
    if (steps.includes('drain')) await assertAdmission(context, host.name, vars);
  }
  if (vars.leaving.length === 1) return vars.leaving;
  const members = (await readEtcd(via, vars))?.members;
  const rank = (host: LeavingHost): number => (findEtcdMember({ ...host, members })?.healthy === false ? 0 : 1);
  return vars.leaving.toSorted((a, b) => rank(a) - rank(b));
}

/** @throws Refused if the API server would reject the drain of the Node, or the pods that replace its own */
async function assertAdmission(context: Context, node: string, vars: KubeadmLeaveVars): Promise<void> {
  const api = hostApiServer(context.host, vars);
  const { pods = [] } = (await context.read(drainStateProbe(node, api))) ?? {};
  assertNoProblems(await checkDrainAdmission(context, { node, api, pods }, vars));
}

/** Changes nothing. @throws Refused if the host cannot be removed */
async function planRemoval(context: Context, { host, via, etcd, vars }: Omit<LeaveContext, 'handle'>) {
  const handle = await connectIfAlive(context, host.name);
  const api = controlPlaneTarget(via, vars);
  const membership = await via.read(membershipProbe({ about: host.name, via: api, etcd: false }));
  const state = handle && (await readKubeadmState(handle, vars));
  const { node } = membership;
  // A Node stays Ready for a while after its machine is powered off.
  const isStaleReady =
    handle === undefined && node?.ready === true && !(await via.read(kubeletHeartbeatProbe(host.name, api)));
  const decision = decideLeave({
    name: host.name,
    address: host.address,
    local: state && {
      sameCluster: state.ca === undefined ? undefined : state.ca === membership.ca,
      isKubeletRunning: state.kubelet !== 'stopped',
    },
    node: isStaleReady ? { ...node, ready: false } : node,
    members: etcd?.members,
  });
  if (decision.refuse !== undefined) throw refused(decision.refuse, { fix: decision.fix });
  // Check the preconditions now, rather than fail with the host partly removed.
  if (decision.steps.includes('drain')) await via.ensure(drainPrecondition(host.name, api, drainOptions(vars)));
  await handle?.ensure(resetPrecondition({ name: host.name, api: hostApiServer(host, vars) }, vars));
  const holders = handle === undefined ? [] : await readEndpointPods(handle, vars);
  await requireOtherInstance(context, vars, { host: host.name, pods: holders });
  return { handle, steps: decision.steps, notes: decision.notes };
}

const drainOptions = (vars: KubeadmLeaveVars) => ({
  why: 'leaves the cluster',
  seconds: vars.drainSeconds,
  workloadSeconds: vars.workloadSeconds,
  deleteUnmanagedPods: vars.deleteUnmanagedPods,
  staysCordoned: true,
});

/** Returns undefined only if the host is unreachable. A failed login or a lock does not mean that it is down. */
async function connectIfAlive(context: Context, name: string): Promise<HostHandle | undefined> {
  try {
    return name === context.host.name ? context : await context.on(name);
  } catch (error) {
    if (asKonvergeError(error).code === 'Unreachable') return undefined;
    throw error;
  }
}

interface LeaveContext {
  readonly host: Omit<HostView, 'vars'> & Partial<Pick<LeavingHost, 'kubeconfigUsers'>>;
  /** The host being removed, or undefined if it is unreachable. */
  readonly handle: HostHandle | undefined;
  /** A healthy control-plane node that remains in the cluster. */
  readonly via: HostHandle;
  readonly etcd: EtcdState | undefined;
  readonly vars: KubeadmLeaveVars;
  readonly rejoinsFrom?: HostRole;
}

async function runStep(context: Context, step: LeaveStep, leaveContext: LeaveContext): Promise<void> {
  const { host, handle, via, vars } = leaveContext;
  const api = controlPlaneTarget(via, vars);
  const steps: Record<LeaveStep, () => Promise<unknown> | undefined> = {
    async 'release-vip'() {
      if (!host.groups.includes(vars.controlPlaneGroup)) return;
      if ((vars.endpointMode ?? 'virtual-ip') === 'virtual-ip')
        await handle?.ensure(service('keepalived.service', { enabled: false, running: false }));
      await via.ensure(waitForEndpointReady(vars));
    },
    async drain() {
      await drainNode(context, { node: host.name, via, api }, drainOptions(vars));
      await via.ensure(waitForVolumeDetach(host.name, leaveContext));
    },
    'remove-member': () => removeMember(leaveContext),
    async 'reset-host'() {
      if (handle === undefined) return;
      if (findEtcdMember({ ...host, members: leaveContext.etcd?.members }) === undefined)
        await handOverEndpoint(leaveContext);
      // The copies are recognized by admin.conf, which the reset deletes.
      if (host.groups.includes(vars.controlPlaneGroup))
        await handle.ensure((host.kubeconfigUsers ?? []).map((user) => userKubeconfigAbsent(user)));
      await resetNode(handle, vars, leaveContext.rejoinsFrom);
      await removeScheduledBackups(context, handle, vars.controlPlaneGroup);
    },
    'delete-node': () => via.ensure(deleteNode(host.name, api)),
  };
  await steps[step]();
}

/** The volumes of evicted pods can attach to another Node only after they are detached from this one. */
function waitForVolumeDetach(node: string, { via, vars }: LeaveContext): Resource<unknown> {
  return waitFor(`no volume is attached to ${node}`, {
    until: sh`${defineKubectl(hostApiServer(via.host, vars))}
all=$(k get volumeattachments -o 'jsonpath={range .items[*]}{.spec.nodeName} {.metadata.name}{"\n"}{end}') || exit 1
attached=$(printf '%s\n' "$all" | grep ${`^${node} `}) || exit 0
echo "$attached"; exit 1`,
    seconds: vars.drainSeconds,
    fix: `check \`kubectl get volumeattachments\` and the logs of the CSI driver on ${node}`,
  });
}

/**
 * Moves the endpoint's address from a static pod of this host to another node. This stops the kubelet, which the drain and
 * etcd's change of leader need. It precedes the removal of the etcd member, which breaks the host's API server.
 */
async function handOverEndpoint({ host, handle, via, vars }: LeaveContext): Promise<void> {
  const pods = handle === undefined ? [] : await readEndpointPods(handle, vars);
  if (handle === undefined || pods.length === 0) return;
  await handle.ensure(stoppedEndpointPods(pods, host.name), waitForAddressRelease(host, vars));
  await via.ensure(waitForEndpointReady(vars));
}

async function removeMember(leaveContext: LeaveContext): Promise<void> {
  const { host, handle, via, etcd, vars } = leaveContext;
  const members = etcd?.members ?? [];
  const member = findEtcdMember({ ...host, members });
  const viaMember = findEtcdMember({ ...via.host, members });
  if (etcd === undefined || member === undefined || viaMember === undefined) {
    throw refused(`cannot remove ${host.name} through ${via.host.name}, which is not an etcd member`, {
      fix: 'run npx konverge site first, which joins all remaining control-plane nodes to etcd',
    });
  }
  const api = controlPlaneTarget(via, vars);
  if (handle !== undefined && findLeader(etcd) === member.name) {
    // Only the leader can transfer leadership, so etcdctl runs in the leader's pod.
    await via.ensure(transferLeadership(host.name, defineStackedEtcdctl({ ...api, name: host.name })));
  }
  await handOverEndpoint(leaveContext);
  await via.ensure(removeEtcdMember(member, defineStackedEtcdctl(api)));
  const othersAreHealthy = members.every(({ id, healthy }) => healthy || id === member.id);
  if (othersAreHealthy) await via.ensure(waitForStackedEtcd(via.host, api));
}
