import { z } from 'zod';
import { etcdctlPath } from '../../kube/etcd/etcdctl.ts';
import { initialEnv, memberFiles, memberMarker } from '../../kube/etcd/external/paths.ts';
import { localEtcdctl } from '../../kube/etcd/external/peers.ts';
import { describeMember, type EtcdMember, etcdPeerUrl, parseEtcdJson, parseMembers } from '../../kube/etcd/members.ts';
import { diagnoseFix, lostDataFix, replaceMemberCommand } from '../../kube/etcd/repairs.ts';
import { findEtcdMember } from '../../kube/kubeadm/decide-join.ts';
import { type Probe, sh } from '../../lib/index.ts';
import { sections } from '../../lib/internal.ts';

/** The observed state of one etcd host and, if it is a healthy member, of its cluster. */
export interface MemberState {
  /** Whether the data directory has a write-ahead log, in which case etcd resumes instead of bootstrapping. */
  readonly hasData: boolean;
  /** Set if the member has completed its first start, whether or not it still has its data. */
  readonly wasMember?: true;
  /** Whether the service is active with an unexpired certificate, so that peers can connect. */
  readonly running: boolean;
  /** Whether it is a voting member of a cluster with quorum. */
  readonly healthy: boolean;
  /** The cluster ID in hex, if healthy. */
  readonly cluster: string | undefined;
  /** The member list, if healthy. */
  readonly members: readonly EtcdMember[];
}

const headerSchema = z.object({ header: z.object({ cluster_id: z.string() }) });

/** Reads the member's state. */
export function memberStateProbe({ address }: { readonly address: string }, dataDir: string): Probe<MemberState> {
  return sections(
    'etcd-member',
    {
      // Like wal.Exist in etcd, treat a directory without a write-ahead log as empty.
      data: sh`ls ${dataDir}/member/wal/*.wal >/dev/null 2>&1 && echo yes`,
      started: sh`[ -e ${memberMarker} ] && [ ! -e ${initialEnv} ] && echo yes`,
      running: sh`[ "$(systemctl is-active etcd.service 2>/dev/null)" = active ] || exit 0
openssl x509 -in ${memberFiles.certFile} -noout -checkend 0 >/dev/null 2>&1 || exit 0
echo yes`,
      members: sh`[ -x ${etcdctlPath} ] || exit 0
${localEtcdctl(address)}
e endpoint health >/dev/null 2>&1 || exit 0
members=$(e member list -w json) || exit 0
printf '%s\n' "$members"`,
      health: sh`e endpoint health --cluster -w json 2>/dev/null || :`,
    },
    (output) => {
      const healthy = output('members') !== '';
      return {
        hasData: output('data') !== '',
        ...(output('started') !== '' && { wasMember: true }),
        running: output('running') !== '',
        healthy,
        cluster: healthy ? parseClusterId(output('members')) : undefined,
        members: healthy ? parseMembers(output('members'), output('health')) : [],
      };
    },
  );
}

const parseClusterId = (members: string): string =>
  BigInt(headerSchema.parse(parseEtcdJson(members)).header.cluster_id).toString(16);

/** The observed state on which the decision for one etcd host is based. */
export interface MemberSituation {
  readonly name: string;
  readonly address: string;
  readonly local: MemberState;
  /** The other etcd hosts. `state` is undefined for an unreachable host. */
  readonly others: readonly { readonly name: string; readonly state: MemberState | undefined }[];
  readonly assumeNoCluster: readonly string[];
}

/**
 * The steps towards a voting member, in execution order: bootstrap a new cluster, remove a stale member, add the host
 * as a learner, start etcd, promote the learner.
 */
export type MemberStep = 'bootstrap' | 'remove' | 'add' | 'start' | 'promote';

export type MemberDecision =
  | {
      readonly steps: readonly MemberStep[];
      readonly reason: string;
      /** A healthy member through which the cluster is queried and changed. */
      readonly via?: string;
      readonly refuse?: undefined;
    }
  | { readonly refuse: string; readonly fix: string };

/**
 * Decides how to make an etcd host a voting member: on first installation, when scaling out, or after a reinstall. It
 * never deletes data, and bootstraps a cluster only if no host can already have one.
 */
export function decideMember(situation: MemberSituation): MemberDecision {
  const { name, local, others } = situation;
  const healthy = [{ name, state: local }, ...others].filter(({ state }) => state?.healthy);
  const [first, ...rest] = healthy;
  const different = rest.find(({ state }) => state?.cluster !== first?.state?.cluster);
  if (first !== undefined && different !== undefined) {
    return {
      refuse: `${first.name} and ${different.name} are members of two different etcd clusters`,
      fix: diagnoseFix,
    };
  }
  if (local.healthy) return { steps: [], reason: 'already an etcd member' };
  const via = others.find(({ state }) => state?.healthy);
  return via?.state === undefined
    ? decideWithoutQuorum(situation)
    : decideWithQuorum(situation, via.name, via.state.members);
}

/** Handles the case in which no other host is a healthy member. */
function decideWithoutQuorum(situation: MemberSituation): MemberDecision {
  const { local, others, assumeNoCluster } = situation;
  if (local.hasData) return { steps: ['start'], reason: 'starting etcd with its existing data' };
  const holder = others.find(({ state }) => state?.hasData);
  if (holder !== undefined) {
    return {
      refuse: `${holder.name} has etcd data, but no member responds: the existing cluster is down`,
      fix: diagnoseFix,
    };
  }
  const emptied = [{ name: situation.name, state: local }, ...others].find(
    ({ name, state }) => state?.wasMember && !assumeNoCluster.includes(name),
  );
  if (emptied !== undefined)
    return { refuse: `${emptied.name} was an etcd member, but no reachable host has etcd data`, fix: lostDataFix };
  const unreachable = others.filter(({ name, state }) => state === undefined && !assumeNoCluster.includes(name));
  if (unreachable.length === 0)
    return { steps: ['bootstrap', 'start'], reason: 'no etcd cluster exists yet: bootstrapping one' };
  const names = unreachable.map(({ name }) => name).join(', ');
  return {
    refuse: `no reachable etcd host has a cluster, but ${names} is unreachable and may have one`,
    fix: `make ${names} reachable; only if this cluster has never been installed, set etcd.assumeNoCluster: [${names}]`,
  };
}

/** Handles the case in which a cluster with quorum exists. */
function decideWithQuorum(
  { name, address, local }: MemberSituation,
  via: string,
  members: readonly EtcdMember[],
): MemberDecision {
  const member = findEtcdMember({ name, address, members });
  if (member !== undefined && !member.peerUrls.includes(etcdPeerUrl(address))) {
    return {
      refuse: `etcd lists ${name} at ${member.peerUrls.join(', ')}, but its inventory address is ${address}`,
      fix: 'restore the old address in the inventory, or remove the member first (`etcdctl member remove`)',
    };
  }
  if (local.hasData) return decideWithData(name, via, member);
  const learner = members.find((other) => other.learner && other !== member);
  if (learner !== undefined) {
    return {
      refuse: `${describeMember(learner)} is still a learner, and etcd allows only one learner at a time`,
      fix: 'run again once that host is back, or remove its member (`etcdctl member remove`)',
    };
  }
  if (member === undefined)
    return { steps: ['add', 'start', 'promote'], reason: 'not an etcd member yet: joining as a learner', via };
  if (member.name === '') {
    const promote = member.learner ? ['promote' as const] : [];
    return { steps: ['start', ...promote], reason: 'the etcd member was added but never started', via };
  }
  return {
    steps: ['remove', 'add', 'start', 'promote'],
    reason: 'the host was reinstalled under the same name: replacing its etcd member',
    via,
  };
}

function decideWithData(name: string, via: string, member: EtcdMember | undefined): MemberDecision {
  if (member === undefined) {
    return {
      refuse: `${name} has the data of a member that is not in the cluster's member list`,
      fix: `to set that data aside and join the cluster, run ${replaceMemberCommand(name)}`,
    };
  }
  if (member.learner) return { steps: ['start', 'promote'], reason: 'the etcd member is still a learner', via };
  return { steps: ['start'], reason: 'the etcd member is not responding', via };
}

/** Whether quorum is possible once this host runs. If not, there is no point in waiting for it. */
export function canReachQuorum({ local, others }: MemberSituation, decision: MemberDecision): boolean {
  if (decision.refuse !== undefined) return false;
  if (local.healthy || decision.via !== undefined || decision.steps.includes('bootstrap')) return true;
  const voters = others.filter(({ state }) => state === undefined || state.hasData);
  const running = voters.filter(({ state }) => state?.running);
  return running.length + 1 > (voters.length + 1) / 2;
}
