import { z } from 'zod';
import { concurrentProbe, type Probe, type Script, sh } from '../../index.ts';
import type { Machine } from '../kubeadm/config-input.ts';
import { describeMember, type EtcdMember, etcdPeerUrl, parseEtcdJson, parseMembers } from './members.ts';
import { hex, type MemberStatus, parseStatuses } from './status.ts';

/** What etcd says of itself, asked through one member: the one look that everybody takes at it. */
export interface EtcdState {
  readonly members: readonly EtcdMember[];
  /** of each member that answered */
  readonly statuses: readonly MemberStatus[];
  /** `NOSPACE on 8211f1d0f64f3269` */
  readonly alarms: readonly string[];
}

const alarmNames = ['NONE', 'NOSPACE', 'CORRUPT'];
const alarmList = z.object({
  alarms: z.array(z.object({ memberID: z.string().default('0'), alarm: z.number().default(0) })).default([]),
});

/** Read-only; fails (ProbeFailed) when etcd does not list its members. `etcdctl` defines the shell function `e`. */
export function etcdStateProbe(etcdctl: Script): Probe<EtcdState> {
  return {
    script: concurrentProbe(sh`${etcdctl}
members=$(e member list -w json) || exit 1
alarms=$(e alarm list -w json) || exit 1
health=$(e endpoint health --cluster -w json 2>/dev/null)
status=$(e endpoint status --cluster -w json 2>/dev/null)
printf '%s\n' "$members" @@ "$alarms" @@ "$health" @@ "$status"`),
    parse(out) {
      const [members = '', alarms = '', health = '', status = ''] = out.toString('utf8').split('\n@@\n');
      return {
        members: parseMembers(members, health),
        statuses: parseStatuses(status),
        alarms: alarmList
          .parse(parseEtcdJson(alarms))
          .alarms.map(({ alarm, memberID }) => `${alarmNames[alarm] ?? alarm} on ${hex(memberID)}`),
      };
    },
  };
}

/** The name of the one leader; undefined = they do not agree, or it is not a member. */
export function findLeader({ members, statuses }: Pick<EtcdState, 'members' | 'statuses'>): string | undefined {
  const [leader, ...more] = new Set(statuses.map((status) => status.leader));
  return more.length > 0 ? undefined : members.find(({ id }) => id === leader)?.name;
}

/** How many entries of the log a member still lacks, held against the one that has most. */
export function raftLag({ statuses }: Pick<EtcdState, 'statuses'>, { raftIndex }: MemberStatus): number {
  return Math.max(...statuses.map((status) => status.raftIndex)) - raftIndex;
}

/** What is wrong with etcd, in words; [] = each of these hosts is a healthy, voting member, and nobody else is. */
export function findEtcdProblems(view: EtcdState, hosts: readonly Machine[]): readonly string[] {
  const { members, alarms } = view;
  const missing = hosts.filter(
    ({ address }) => !members.some(({ peerUrls }) => peerUrls.includes(etcdPeerUrl(address))),
  );
  const wished = hosts.map(({ address }) => etcdPeerUrl(address));
  return [
    ...missing.map(({ name, address }) => `etcd: ${name} (${etcdPeerUrl(address)}) is not a member`),
    ...members.flatMap((member) => memberFindings(member, wished)),
    ...(findLeader(view) === undefined ? [`etcd: the members do not agree on a leader`] : []),
    ...alarms.map((alarm) => `etcd: alarm ${alarm}`),
  ];
}

function memberFindings(member: EtcdMember, wished: readonly string[]): readonly string[] {
  const known = member.peerUrls.some((url) => wished.includes(url));
  return [
    ...(known ? [] : [`etcd: ${describeMember(member)} is a member, but no such host of the inventory`]),
    ...(member.name === '' ? [`etcd: ${describeMember(member)} has never started`] : []),
    ...(member.learner ? [`etcd: ${describeMember(member)} does not vote yet`] : []),
    ...(member.name !== '' && !member.healthy ? [`etcd: ${describeMember(member)} is not healthy`] : []),
  ];
}
