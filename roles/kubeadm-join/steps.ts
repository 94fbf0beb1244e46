import { refused } from '../../lib/index.ts';
import {
  checkMemberRemoval,
  controlPlaneTarget,
  defineStackedEtcdctl,
  deleteNode,
  findEtcdMember,
  hostApiServer,
  type JoinStep,
  promoteEtcdMember,
  removeEtcdMember,
  resetHost,
  uncordonedNode,
  waitForEtcdMember,
  waitForNodeNotReady,
} from '../../lib/kubernetes/internal.ts';
import { join } from './join-step.ts';
import type { Journey } from './journey.ts';
import { kubeletRestarted, nodeMarked } from './repairs.ts';

/** Makes one step of the decision so. Each can be made again after a run that died in it. */
export async function takeStep(step: JoinStep, journey: Journey): Promise<void> {
  const { context, vars, side } = journey;
  const { host } = context;
  const via = controlPlaneTarget(side.via, vars);
  switch (step) {
    case 'wait-not-ready':
      await side.via.ensure(waitForNodeNotReady(host.name, via));
      return;
    case 'remove-member':
      return removeMember(journey);
    case 'reset-host':
      await context.ensure(resetHost({ name: host.name, api: hostApiServer(host, vars) }, vars));
      return;
    case 'delete-node':
      await side.via.ensure(deleteNode(host.name, via));
      return;
    case 'join':
      return join(journey);
    case 'restart-kubelet':
      await context.ensure(kubeletRestarted(host.name));
      return;
    case 'promote-member':
      return promote(journey);
    case 'await-member':
      await side.via.ensure(waitForEtcdMember(host, defineStackedEtcdctl(via), etcdLogOf(host)));
      return;
    case 'end-cordon':
      await side.via.ensure(uncordonedNode(host.name, via));
      return;
    case 'mark':
      await context.ensure(nodeMarked(host.name, hostApiServer(host, vars), vars));
  }
}

/** What shows what the member beside an API server says. */
export const etcdLogOf = ({ name }: { readonly name: string }): string => `kubectl -n kube-system logs etcd-${name}`;

/** Shows the arithmetic first, and refuses what would cost the quorum. */
async function removeMember({ context, vars, side }: Journey): Promise<void> {
  const members = side.witness?.members ?? [];
  const member = findEtcdMember({ ...context.host, members });
  if (member === undefined) return;
  const { allowed, sum } = checkMemberRemoval(members, member);
  if (!allowed) {
    throw refused(`etcd would lose its quorum: ${sum}`, {
      fix: 'bring the other control planes’ etcd members back first (`crictl ps -a`, `crictl logs` on them)',
    });
  }
  context.note(`etcd: ${sum}`);
  await side.via.ensure(removeEtcdMember(member, defineStackedEtcdctl(controlPlaneTarget(side.via, vars))));
}

async function promote({ context, vars, side }: Journey): Promise<void> {
  const member = findEtcdMember({ ...context.host, members: side.witness?.members ?? [] });
  if (member !== undefined)
    await side.via.ensure(promoteEtcdMember(member, defineStackedEtcdctl(controlPlaneTarget(side.via, vars))));
}
