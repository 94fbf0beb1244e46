import type { NodeSummary } from '../../kube/api/nodes.ts';
import { checkMemberRemoval, describeMember, type EtcdMember, type RemovalCheck } from '../../kube/etcd/members.ts';
import { findEtcdMember } from '../../kube/kubeadm/decide-join.ts';

/** The observed state of a host that is being removed. */
export interface LeaveState {
  readonly name: string;
  readonly address: string;
  /** Undefined if the host is unreachable. `sameCluster` is undefined if it has no CA. */
  readonly local: { readonly sameCluster: boolean | undefined; readonly isKubeletRunning: boolean } | undefined;
  readonly node: NodeSummary | undefined;
  /** Undefined with external etcd. */
  readonly members: readonly EtcdMember[] | undefined;
}

/** The steps in execution order. Each can be repeated. */
export type LeaveStep = 'release-vip' | 'drain' | 'remove-member' | 'reset-host' | 'delete-node';

type LeaveDecision =
  | { readonly steps: readonly LeaveStep[]; readonly notes: readonly string[]; readonly refuse?: undefined }
  | { readonly refuse: string; readonly fix: string };

/**
 * Chooses the steps that remove a host. The quorum is calculated from the current members, so a member removed by an
 * interrupted run is not counted twice.
 */
export function decideLeave(state: LeaveState): LeaveDecision {
  const { name, local, node, members } = state;
  const member = findEtcdMember(state);
  if (local?.sameCluster === false) {
    return {
      refuse: `${name} belongs to another cluster: its CA certificate differs`,
      fix: 'remove it from hosts.ts without a reset, and delete its Node manually if it still exists',
    };
  }
  if (local === undefined && (node?.ready === true || member?.healthy === true)) {
    return {
      refuse: `${name} is unreachable but still running: ${node?.ready === true ? 'its kubelet sends heartbeats' : 'its etcd member is healthy'}`,
      fix: 'restore SSH access (test it with `npx konverge exec`) or power the host off; a powered-off host is removed without a reset',
    };
  }
  const quorum = member === undefined ? undefined : checkMemberRemoval(members ?? [], member);
  if (quorum?.allowed === false) {
    return {
      refuse: `etcd would lose its quorum without ${name}: ${quorum.sum}`,
      fix: 'recover the other etcd members first, or remove the failed ones',
    };
  }
  const notes = member === undefined || quorum === undefined ? [] : quorumNotes(describeMember(member), quorum);
  if (local === undefined) {
    const steps: readonly LeaveStep[] = member === undefined ? ['delete-node'] : ['remove-member', 'delete-node'];
    return { steps, notes: [...notes, deadHostNote(name)] };
  }
  return {
    steps: [
      'release-vip',
      // A stopped kubelet never confirms that a pod has terminated, although its Node stays Ready for a while.
      ...(node?.ready === true && local.isKubeletRunning ? ['drain' as const] : []),
      ...(member === undefined ? [] : ['remove-member' as const]),
      'reset-host',
      'delete-node',
    ],
    notes,
  };
}

/** Reports the quorum calculation, and warns if etcd will no longer tolerate a failure. */
function quorumNotes(member: string, { sum, left }: RemovalCheck): readonly string[] {
  const size = left === 1 ? 'one member' : 'two members';
  const warning = `etcd will have only ${size}: if one fails, the API is unavailable until it recovers`;
  return [`etcd without ${member}: ${sum}`, ...(left > 2 ? [] : [warning])];
}

const deadHostNote = (name: string): string =>
  `${name} is unreachable and is treated as failed: keep it powered off. If it starts again, repeat this command; until then it may register its Node again, and claim the VIP if the cluster has one`;
