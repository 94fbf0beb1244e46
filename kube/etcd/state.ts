import { z } from 'zod';
import {
  type Context,
  concurrentProbe,
  type HostHandle,
  lines,
  type Probe,
  refused,
  type Script,
  sh,
} from '../../lib/index.ts';
import { sections } from '../../lib/internal.ts';
import { type ControlPlaneAccess, controlPlaneTarget, listControlPlanes } from '../control-plane/nodes.ts';
import type { Machine } from '../kubeadm/config.ts';
import { queryHosts } from '../query-hosts.ts';
import { defineStackedEtcdctl } from './etcdctl.ts';
import { describeMember, type EtcdMember, etcdPeerUrl, parseEtcdJson, parseMembers } from './members.ts';

/** The status reported by one member. */
export interface MemberStatus {
  /** Hex, as in the member list. */
  readonly id: string;
  readonly version: string;
  /** Size of the database file in bytes. */
  readonly size: number;
  /** Bytes in use. Defragmentation frees the rest. */
  readonly inUse: number;
  readonly raftIndex: number;
  readonly revision: number;
  /** Hex ID of the leader according to this member, or '0' if there is none. */
  readonly leader: string;
}

const number = z.number().default(0);
const statusSchema = z.array(
  z.object({
    Status: z.object({
      header: z.object({ member_id: z.string().default('0'), revision: number }).prefault({}),
      version: z.string().default(''),
      dbSize: number,
      dbSizeInUse: number,
      raftIndex: number,
      leader: z.string().default('0'),
    }),
  }),
);

/** Parses `etcdctl endpoint status --cluster -w json`, which is empty if no member responded. */
function parseStatuses(text: string): readonly MemberStatus[] {
  return statusSchema.parse(parseEtcdJson(text.trim() || '[]')).map(({ Status: status }) => ({
    id: toHex(status.header.member_id),
    version: status.version,
    size: status.dbSize,
    inUse: status.dbSizeInUse,
    raftIndex: status.raftIndex,
    revision: status.header.revision,
    leader: toHex(status.leader),
  }));
}

/** IDs are decimal in JSON output and hex everywhere else. */
const toHex = (id: string): string => BigInt(id).toString(16);

/** The state of the etcd cluster, read through one member. */
export interface EtcdState {
  readonly members: readonly EtcdMember[];
  /** One entry for each member that responded. */
  readonly statuses: readonly MemberStatus[];
  /** For example `NOSPACE on 8211f1d0f64f3269`. */
  readonly alarms: readonly string[];
}

const alarmNames = ['NONE', 'NOSPACE', 'CORRUPT'];
const alarmList = z.object({
  alarms: z.array(z.object({ memberID: z.string().default('0'), alarm: z.number().default(0) })).default([]),
});

/** Fails with ProbeFailed if etcd cannot list its members. `etcdctl` defines the shell function `e`. */
export function etcdStateProbe(etcdctl: Script): Probe<EtcdState> {
  const { script, parse } = sections(
    'etcd-state',
    {
      members: sh`e member list -w json || exit 1`,
      alarms: sh`e alarm list -w json || exit 1`,
      health: sh`e endpoint health --cluster -w json 2>/dev/null`,
      status: sh`e endpoint status --cluster -w json 2>/dev/null || :`,
    },
    (output) => ({
      members: parseMembers(output('members'), output('health')),
      statuses: parseStatuses(output('status')),
      alarms: alarmList
        .parse(parseEtcdJson(output('alarms')))
        .alarms.map(({ alarm, memberID }) => `${alarmNames[alarm] ?? alarm} on ${toHex(memberID)}`),
    }),
  );
  return { script: concurrentProbe(lines(etcdctl, script)), parse };
}

/** Reads stacked etcd through the member of a control-plane node. */
export const readStackedEtcd = (via: HostHandle, vars: ControlPlaneAccess): Promise<EtcdState> =>
  via.read(etcdStateProbe(defineStackedEtcdctl(controlPlaneTarget(via, vars))));

/** Like `etcdStateProbe`, but the result is undefined if etcd does not respond or `etcdctl` exits. */
export function optionalEtcdStateProbe(etcdctl: Script): Probe<EtcdState | undefined> {
  const probe = etcdStateProbe(etcdctl);
  return {
    script: sh`state=$(
${probe.script}
) || exit 0
[ -z "$state" ] || printf '%s\n' "$state"`,
    parse: (out) => (out.length === 0 ? undefined : probe.parse(out)),
  };
}

/** Returns the name of the leader, or undefined if the members disagree or the leader is not a member. */
export function findLeader({ members, statuses }: Pick<EtcdState, 'members' | 'statuses'>): string | undefined {
  const [leader, ...otherLeaders] = new Set(statuses.map((status) => status.leader));
  return otherLeaders.length > 0 ? undefined : members.find(({ id }) => id === leader)?.name;
}

/** Returns how many raft entries a member is behind the most advanced one. */
export function raftLag({ statuses }: Pick<EtcdState, 'statuses'>, { raftIndex }: MemberStatus): number {
  return Math.max(...statuses.map((status) => status.raftIndex)) - raftIndex;
}

export interface EtcdProblem {
  readonly message: string;
  /** The host of the member that has it. */
  readonly host?: string | undefined;
  /** An entry of `EtcdState.alarms`. */
  readonly alarm?: string;
}

export const findEtcdProblems = (state: EtcdState, hosts: readonly Machine[]): readonly string[] =>
  listEtcdProblems(state, hosts).map(({ message }) => message);

/** Lists the problems of etcd. The list is empty if exactly these hosts are healthy voting members. */
export function listEtcdProblems(state: EtcdState, hosts: readonly Machine[]): readonly EtcdProblem[] {
  const { members, alarms } = state;
  const missing = hosts.filter(
    ({ address }) => !members.some(({ peerUrls }) => peerUrls.includes(etcdPeerUrl(address))),
  );
  return [
    ...missing.map(({ name, address }) => ({
      host: name,
      message: `etcd: ${name} (${etcdPeerUrl(address)}) is not a member`,
    })),
    ...members.flatMap((member) => {
      const host = hosts.find(({ address }) => member.peerUrls.includes(etcdPeerUrl(address)))?.name;
      return findMemberProblems(member, host !== undefined).map((message) => ({ host, message }));
    }),
    ...(findLeader(state) === undefined ? [{ message: 'etcd: the members do not agree on a leader' }] : []),
    ...alarms.map((alarm) => ({ alarm, message: `etcd: alarm ${alarm}` })),
  ];
}

function findMemberProblems(member: EtcdMember, isExpected: boolean): readonly string[] {
  return [
    ...(isExpected ? [] : [`etcd: ${describeMember(member)} is a member, but is not in the inventory`]),
    ...(member.name === '' ? [`etcd: ${describeMember(member)} has never started`] : []),
    ...(member.learner ? [`etcd: ${describeMember(member)} is still a learner`] : []),
    ...(member.name !== '' && !member.healthy ? [`etcd: ${describeMember(member)} is not healthy`] : []),
  ];
}

/** @throws Refused if the stacked etcd member of an unreachable host is down, so that no other one may restart */
export async function assertEtcdCanRestart(context: Context, vars: ControlPlaneAccess): Promise<void> {
  const results = await queryHosts(context, listControlPlanes(context.inventory, vars.controlPlaneGroup), () => true);
  const unreachable = results.filter(({ answer }) => answer === undefined).map(({ host }) => host.name);
  if (unreachable.length === 0) return;
  const { members } = await readStackedEtcd(context, vars);
  const down = members.filter(({ name, healthy }) => !healthy && unreachable.includes(name)).map(({ name }) => name);
  if (down.length === 0) return;
  throw refused(`etcd on ${context.host.name} must restart, but it is down on ${down.join(', ')}`, {
    fix: "recover that host first; if it is lost, set `state: 'leaving'` in hosts.ts and run npx konverge remove",
  });
}
