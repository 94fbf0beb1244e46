// Finds etcd members whose data differs. It needs no API server.

import { z } from 'zod';
import { concurrentProbe, type GuardProblem, type Probe, type Script, sh } from '../../lib/index.ts';
import { named, shellFile } from '../../lib/internal.ts';
import { lessGarbageCollection } from '../api/kubectl.ts';
import { printStaticPodPid } from '../control-plane/static-pod.ts';
import { parseReport } from '../host/report.ts';
import type { Machine } from '../kubeadm/config.ts';
import { etcdClientOptions, etcdctlPath } from './etcdctl.ts';
import { caFiles, memberFiles } from './external/paths.ts';
import { clientUrl, quorumSize } from './members.ts';
import { replaceMemberCommand } from './repairs.ts';

const standingSchema = z.enum(['good', 'odd', 'unverified']);
const verdictSchema = z.enum(['agreed', 'diverged', 'split', 'unknown']).default('unknown');

export interface ComparedMember {
  /** The name of its host. */
  readonly name: string;
  /** A `good` member has the same data as a majority of all members. An `odd` one differs from that majority. */
  readonly standing: z.output<typeof standingSchema>;
  /** Hex, as in etcd's log. */
  readonly clusterId: string;
  readonly revision: number;
  readonly hasLeader: boolean;
  /** The hash of its keys at the common revision, if it has that revision. */
  readonly hash?: string | undefined;
}

export interface EtcdComparison {
  /**
   * - `agreed`: all members that respond have the same data.
   * - `diverged`: a majority agrees, and some member is odd.
   * - `split`: members differ, and nothing shows which of them are right.
   * - `unknown`: no difference was found, but not all members that respond could be compared.
   */
  readonly verdict: z.output<typeof verdictSchema>;
  /** The voting members that respond. */
  readonly members: readonly ComparedMember[];
}

const defineCompareMembers = shellFile(new URL('./compare-members.sh', import.meta.url));

/** Prints the result of compare-members.sh. `etcdctl` is a command with its TLS flags. */
export const printComparison = (etcdctl: Script, endpoints: readonly string[]): Script => sh`${defineCompareMembers()}
ask_etcd() { ${lessGarbageCollection} ${etcdctl} "$@"; }
compare_members ${endpoints}`;

/** Returns etcdctl's TLS flags on the host of a member. */
export const memberClientFlags = (isExternal: boolean): readonly string[] =>
  etcdClientOptions(isExternal ? { endpoints: [], caFile: caFiles.certFile, ...memberFiles } : undefined).flags;

const noAnswers: EtcdComparison = { verdict: 'unknown', members: [] };

/** Runs on the host of a member. Stacked etcd has its etcdctl in the pod, so that must be running. */
function comparisonProbe(machines: readonly Machine[], isExternal: boolean): Probe<EtcdComparison> {
  const endpoints = machines.map(({ address }) => clientUrl(address));
  const script = sh`program=${isExternal ? sh`` : sh`/proc/$(${printStaticPodPid('etcd')})/root`}${etcdctlPath}
[ -x "$program" ] || exit 0
${printComparison(sh`"$program" ${memberClientFlags(isExternal)}`, endpoints)}`;
  return {
    script: concurrentProbe(named('etcd-comparison', script)),
    parse: (out) => parseComparison(out.toString('utf8'), machines),
  };
}

export function parseComparison(text: string, machines: readonly Machine[]): EtcdComparison {
  const report = parseReport(text);
  const rows = report('member').map((line) => line.trim().split(' '));
  const members = machines.flatMap(({ name, address }) =>
    rows
      .filter(([endpoint]) => endpoint === clientUrl(address))
      .map(([, standing, clusterId = '0', revision, leader, hash]) => ({
        name,
        standing: standingSchema.parse(standing),
        clusterId: BigInt(clusterId).toString(16),
        revision: Number(revision),
        hasLeader: leader !== '0',
        hash,
      })),
  );
  return { verdict: verdictSchema.parse(report('verdict')[0]), members };
}

/** Runs a probe on a host. The result is undefined if the host is unreachable. */
export type ReadHost = <State>(host: string, probe: Probe<State>) => Promise<State | undefined>;

/** Compares the members from the first of their hosts that reaches a majority, or else from the one that reaches most. */
export async function compareMembers(
  machines: readonly Machine[],
  isExternal: boolean,
  read: ReadHost,
): Promise<EtcdComparison> {
  const probe = comparisonProbe(machines, isExternal);
  let best = noAnswers;
  for (const { name } of machines) {
    const comparison = (await read(name, probe)) ?? noAnswers;
    if (comparison.members.length > best.members.length) best = comparison;
    if (best.members.length >= quorumSize(machines.length)) break;
  }
  return best;
}

/**
 * Whether a member has a leader, but lacks the revision on which a majority agrees. It never catches up if it has
 * committed entries that conflict with the leader's log, as after a start without its data.
 */
export function isBehind({ members }: EtcdComparison, name: string): boolean {
  const member = members.find((each) => each.name === name);
  if (member?.standing !== 'unverified' || !member.hasLeader || member.hash !== undefined) return false;
  const good = members.filter(({ standing }) => standing === 'good');
  return good.length > 0 && good.every(({ revision }) => revision > member.revision);
}

const describeData = ({ name, revision, hash, clusterId }: ComparedMember): string =>
  `${name} has revision ${revision} (cluster ${clusterId}${hash === undefined ? '' : `, hash ${hash}`})`;

export const splitMessage = 'the etcd members have different data, and konverge cannot tell which is right';
export const splitFix =
  'choose the data to keep: see "Diverged members" in node_modules/konverge/docs/operations/etcd-maintenance.md';

/** Returns a problem for each odd member. A split is one problem, which is reported for the first member. */
export function listDivergence({ verdict, members }: EtcdComparison): readonly GuardProblem[] {
  const data = members.map(describeData).join(', ');
  if (verdict === 'split')
    return members.slice(0, 1).map(({ name }) => ({ host: name, message: `${splitMessage}: ${data}`, fix: splitFix }));
  return members
    .filter(({ standing }) => standing === 'odd')
    .map(({ name }) => ({
      host: name,
      message: `the etcd member on ${name} has diverged from the majority: ${data}`,
      fix: replaceMemberCommand(name),
    }));
}
