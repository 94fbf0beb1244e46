import type { NodeSummary } from '../api/nodes.ts';
import { describeMember, type EtcdMember, etcdPeerUrl } from '../etcd/members.ts';
import { restoreFilesFix } from './drift.ts';
import type { FileState, HostRole } from './state.ts';

/** The observed state of a host that should be in the cluster: its files, kubelet, Node and etcd member. */
export interface JoinState {
  readonly role: HostRole;
  readonly name: string;
  /** The inventory address. */
  readonly address: string;
  readonly files: FileState;
  /** Whether its etcd data directory holds data. */
  readonly etcdData: boolean;
  /** Whether a reset or init by konverge was interrupted on the host. */
  readonly abandoned: boolean;
  /** Whether a join by konverge has begun on the host, and has not succeeded. Undefined if that is unknown. */
  readonly joinUnfinished?: boolean;
  /** Whether its CA matches the cluster's, or undefined if it has no CA. */
  readonly sameCluster: boolean | undefined;
  readonly kubelet: 'healthy' | 'unhealthy' | 'stopped';
  readonly node: NodeSummary | undefined;
  /** The etcd members, or undefined with external etcd. */
  readonly members: readonly EtcdMember[] | undefined;
}

/** The steps that lead to a joined host, in execution order. */
export type JoinStep =
  | 'wait-not-ready'
  | 'remove-member'
  | 'reset-host'
  | 'delete-node'
  | 'join'
  | 'restart-kubelet'
  | 'promote-member'
  | 'await-member'
  | 'end-cordon'
  | 'mark';

export type JoinDecision =
  | { readonly steps: readonly JoinStep[]; readonly why: string; readonly refuse?: undefined }
  | { readonly refuse: string; readonly fix: string };

const alreadyJoined: JoinDecision = { steps: [], why: 'joined' };

/**
 * Chooses the steps that join a host. Every state left by a killed run or a rebuilt machine converges to "joined".
 * Anything that may be a healthy cluster or its data is refused, never deleted.
 */
export function decideJoin(state: JoinState): JoinDecision {
  const member = findEtcdMember(state);
  return findRefusal(state, member) ?? (state.files === 'all' ? planRepair(state, member) : planJoin(state, member));
}

/** Matches by peer URL or by name, because a member that has never started has no name. */
export function findEtcdMember({ name, address, members }: Pick<JoinState, 'name' | 'address' | 'members'>) {
  return members?.find((member) => member.peerUrls.includes(etcdPeerUrl(address)) || member.name === name);
}

function findRefusal(state: JoinState, member: EtcdMember | undefined): JoinDecision | undefined {
  if (member !== undefined && member.peerUrls.length > 0 && !member.peerUrls.includes(etcdPeerUrl(state.address))) {
    return {
      refuse: `etcd lists ${state.name} at ${member.peerUrls.join(', ')}, but its inventory address is ${state.address}`,
      fix: 'restore the old address in the inventory, or remove the host and its etcd member first',
    };
  }
  if (state.abandoned) return undefined;
  if (state.sameCluster === false) {
    return {
      refuse: `${state.name} belongs to another cluster: its CA certificate differs`,
      fix: 'check its address in the inventory; only if the other cluster and its data are no longer needed, run `kubeadm reset` on the host and remove /etc/kubernetes/pki',
    };
  }
  if (state.files !== 'all' && member?.healthy === true) {
    return {
      refuse: `${state.name} is a healthy etcd member, but some of its kubeadm files are missing`,
      fix: restoreFilesFix,
    };
  }
  if (mayRunPods(state) && state.joinUnfinished === false) {
    return {
      refuse: `${state.name} has joined the cluster, but lacks files that kubeadm writes for a ${state.role} node`,
      fix: `${restoreFilesFix}; if its groups have changed, restore them; to reset and rejoin it, mark it with state: 'leaving', run \`npx konverge remove\`, then delete the mark and run site`,
    };
  }
  if (state.files === 'none' && state.etcdData && member === undefined) {
    return {
      refuse: `${state.name} has etcd data but is not a member of this cluster`,
      fix: 'use another host if an etcd still needs that data; if none runs there, back up and remove the data, then run again',
    };
  }
  return undefined;
}

/** Whether the host is incomplete for its role, but has a Node, whose pods a reset would delete. */
const mayRunPods = ({ node, files, kubelet }: JoinState): boolean =>
  node !== undefined && (files === 'kubelet' || (files === 'some' && kubelet === 'healthy'));

/** Plans for a host that is clean, partly joined or partly reset. */
function planJoin(state: JoinState, member: EtcdMember | undefined): JoinDecision {
  const isClean = state.files === 'none' && !state.etcdData && !state.abandoned;
  const steps: JoinStep[] = [];
  // A Ready Node for a clean host is either a stale status or another machine with the same name.
  if (isClean && state.node?.ready === true) steps.push('wait-not-ready');
  if (member !== undefined) steps.push('remove-member');
  if (!isClean) steps.push('reset-host');
  if (state.node !== undefined) steps.push('delete-node');
  steps.push('join');
  return { steps, why: describeJoinReason(state, member, isClean) };
}

const notJoined = 'the host has not joined the cluster yet';

/** Whether the host is clean, and the cluster does not know its name. The other reasons are in the past tense, so that they stay true after the steps. */
export const isNewHost = (decision: JoinDecision): boolean =>
  decision.refuse === undefined && decision.why === notJoined;

function describeJoinReason(state: JoinState, member: EtcdMember | undefined, isClean: boolean): string {
  if (!isClean) return 'a previous join or reset was interrupted';
  if (state.node !== undefined) return 'the host was rebuilt under the name of an existing Node';
  if (member !== undefined) return `etcd still listed ${describeMember(member)}, but the host had no kubeadm files`;
  return notJoined;
}

/** Plans for a host that has all of kubeadm's files. */
function planRepair(state: JoinState, member: EtcdMember | undefined): JoinDecision {
  if (state.abandoned) return planJoin(state, member);
  const isControlPlane = state.role === 'control-plane';
  if (isControlPlane && state.members !== undefined && member === undefined) {
    const steps: JoinStep[] = ['reset-host', ...(state.node === undefined ? [] : ['delete-node' as const]), 'join'];
    return { steps, why: 'its etcd member was removed from the cluster' };
  }
  const steps: JoinStep[] = [];
  const reasons: string[] = [];
  if (state.node === undefined || state.kubelet === 'stopped') {
    steps.push('restart-kubelet');
    reasons.push(state.node === undefined ? 'its Node object was deleted' : 'its kubelet was not running');
  }
  if (member?.learner === true) {
    steps.push('promote-member');
    reasons.push('its etcd member was still a learner');
  } else if (member?.name === '') {
    steps.push('await-member');
    reasons.push('its etcd member had not started');
  }
  if (isControlPlane && state.node?.controlPlane !== true) {
    steps.push('mark');
    reasons.push('its Node lacked the control-plane label');
  }
  if (state.node?.lease !== undefined) {
    steps.push('end-cordon');
    reasons.push(`an interrupted run left it cordoned (${state.node.lease})`);
  }
  return steps.length === 0 ? alreadyJoined : { steps, why: reasons.join('; ') };
}
