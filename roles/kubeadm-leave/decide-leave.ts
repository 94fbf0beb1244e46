import {
  checkMemberRemoval,
  describeMember,
  type EtcdMember,
  findEtcdMember,
  type NodeSummary,
  type RemovalCheck,
} from '../../lib/kubernetes/internal.ts';

/** What is known of a host that leaves. */
export interface LeaveWitnesses {
  readonly name: string;
  readonly address: string;
  /** undefined = it cannot be reached */
  readonly own:
    | {
        /** undefined = it has no CA */
        readonly sameCluster: boolean | undefined;
        readonly kubeletRuns: boolean;
      }
    | undefined;
  readonly node: NodeSummary | undefined;
  /** undefined = etcd is external */
  readonly members: readonly EtcdMember[] | undefined;
}

/** In the order in which they are made. Each can be made again. */
export type LeaveStep = 'release-vip' | 'drain' | 'remove-member' | 'reset-host' | 'forget';

export type LeaveDecision =
  | { readonly steps: readonly LeaveStep[]; readonly notes: readonly string[]; readonly refuse?: undefined }
  | { readonly refuse: string; readonly fix: string };

/**
 * From what host, Node and etcd say to the steps that take a host out. Pure. What a run that died has done already does not
 * count again: the sum of a quorum is taken of the members that are there.
 */
export function decideLeave(w: LeaveWitnesses): LeaveDecision {
  const { name, own, node, members } = w;
  const member = findEtcdMember(w);
  if (own?.sameCluster === false) {
    return {
      refuse: `${name} belongs to another cluster: its CA is not this cluster’s`,
      fix: 'it is not this cluster’s to reset: take it out of hosts.ts, and delete its Node by hand if there still is one',
    };
  }
  if (own === undefined && (node?.ready === true || member?.healthy === true)) {
    return {
      refuse: `${name} cannot be reached, yet ${node?.ready === true ? 'its kubelet reports' : 'its etcd member is healthy'}: it runs`,
      fix: 'restore SSH access to it (test with `npx konverge exec`), or switch it off; a machine that is off is removed without being asked',
    };
  }
  const quorum = member === undefined ? undefined : checkMemberRemoval(members ?? [], member);
  if (quorum?.allowed === false) {
    return {
      refuse: `etcd would lose its quorum without ${name}: ${quorum.sum}`,
      fix: 'bring the other control planes’ etcd members back first, or remove those that are dead',
    };
  }
  const notes = member === undefined || quorum === undefined ? [] : ofQuorum(describeMember(member), quorum);
  if (own === undefined) {
    const steps: readonly LeaveStep[] = member === undefined ? ['forget'] : ['remove-member', 'forget'];
    return { steps, notes: [...notes, fenced(name)] };
  }
  return {
    steps: [
      'release-vip',
      // A kubelet that is silent would never say that a pod has ended; for a while its Node still counts as Ready.
      ...(node?.ready === true && own.kubeletRuns ? ['drain' as const] : []),
      ...(member === undefined ? [] : ['remove-member' as const]),
      'reset-host',
      'forget',
    ],
    notes,
  };
}

/** The sum; and what nobody should learn by the next failure. */
function ofQuorum(member: string, { sum, left }: RemovalCheck): readonly string[] {
  const few = left === 1 ? 'one member' : 'two members';
  const thin = `etcd will have ${few}: if one fails, the cluster has no API until it is back`;
  return [`etcd without ${member}: ${sum}`, ...(left > 2 ? [] : [thin])];
}

const fenced = (name: string): string =>
  `${name} cannot be reached and counts as dead: keep it off. If it is ever switched on again, run this once more: until then it would claim the API’s address and its place as a Node`;
