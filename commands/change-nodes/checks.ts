// Finds what would stop the change of a node, before any host changes.

import { hostApiServer, readKubeadmState, requireControlPlane } from '../../kube/control-plane/nodes.ts';
import { checkDrain } from '../../kube/drain/obstacles.ts';
import { checkMemberRemoval } from '../../kube/etcd/members.ts';
import { readStackedEtcd } from '../../kube/etcd/state.ts';
import { findEtcdMember } from '../../kube/kubeadm/decide-join.ts';
import { resetPrecondition } from '../../kube/kubeadm/reset.ts';
import { etcdTopology } from '../../kube/kubeadm/settings.ts';
import type { Diagnostic, HostHandle } from '../../lib/index.ts';
import { assertNoProblems, problemIf } from '../../lib/internal.ts';
import { checkAvailability, hostStateProbe, osPatchVars } from '../../roles/os-patch/internal.ts';
import type { NodeTask } from '../node-task.ts';

const findOtherControlPlane = ({ context, host, settings }: NodeTask, fix: string): Promise<HostHandle> =>
  requireControlPlane(context, settings, fix, host.name);

const checkNodeDrain = ({ context, host, vars, settings }: NodeTask, via: HostHandle): Promise<readonly Diagnostic[]> =>
  checkDrain(context, via, {
    ...settings,
    deleteUnmanagedPods: vars.osPatch(host).deleteUnmanagedPods,
    ignoreAdmissionErrors: vars.osPatch(host).ignoreAdmissionErrors,
  });

/** For `--drain`. @throws Refused if the node cannot be taken out of service */
export async function assertCanDrain(task: NodeTask): Promise<void> {
  const { context, host, vars } = task;
  await checkAvailability(context, osPatchVars.parse(vars.osPatch(host)), await context.read(hostStateProbe));
  const via = await findOtherControlPlane(task, 'skip --drain if the cluster is down');
  assertNoProblems(await checkNodeDrain(task, via));
}

/**
 * For a change of the role. Each demotion changes the quorum, so the current one counts only for the first.
 * @throws Refused if the node cannot leave the cluster
 */
export async function assertCanLeave(task: NodeTask, isFirstDemotion: boolean): Promise<void> {
  const { context, host, settings } = task;
  const via = await findOtherControlPlane(task, 'recover a control-plane node first');
  const { node, kubelet } = await readKubeadmState(context, settings);
  const isDrained = node?.ready === true && kubelet !== 'stopped';
  assertNoProblems([
    ...(isDrained ? await checkNodeDrain(task, via) : []),
    ...(isFirstDemotion && etcdTopology(settings) === 'stacked' ? await checkQuorum(task, via) : []),
  ]);
  await context.ensure(resetPrecondition({ name: host.name, api: hostApiServer(host, settings) }, settings));
}

async function checkQuorum({ host, settings }: NodeTask, via: HostHandle): Promise<readonly Diagnostic[]> {
  const { members } = await readStackedEtcd(via, settings);
  const member = findEtcdMember({ ...host, members });
  if (member === undefined) return [];
  const { allowed, sum } = checkMemberRemoval(members, member);
  return problemIf(!allowed, {
    message: `etcd would lose its quorum without ${host.name}: ${sum}`,
    fix: 'recover the other etcd members first',
  });
}
