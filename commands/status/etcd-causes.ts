// The causes that concern etcd as a whole, and the repair of a member, which depends on the others.

import { createFinding } from '../../cluster/core/status.ts';
import { diagnoseHost, type HostCause, type Repair, repairWith } from '../../kube/diagnosis/host-causes.ts';
import { isBehind, listDivergence } from '../../kube/etcd/comparison.ts';
import { quorumSize } from '../../kube/etcd/members.ts';
import { lostDataFix, noDatabaseFix, recoverQuorumFix, replaceMemberCommand } from '../../kube/etcd/repairs.ts';
import { listEtcdProblems } from '../../kube/etcd/state.ts';
import { groupBy } from '../../lib/internal.ts';
import { hasEtcdPkiFault } from './pki-causes.ts';
import { type ClusterSnapshot, getHostStatus, getResult } from './snapshot.ts';
import { type Cause, isClusterSymptom, isOutage, onHost } from './symptoms.ts';

/** `down`: a fault of its host keeps it from running, and its data may be intact. `damaged`: it cannot start, but has a database. */
type MemberState =
  'working' | 'without a leader' | 'down' | 'damaged' | 'without usable data' | 'unreachable' | 'not selected';

function getMemberState(snapshot: ClusterSnapshot, name: string): MemberState {
  const status = getHostStatus(snapshot, name);
  if (status === undefined) return snapshot.statuses.has(name) ? 'unreachable' : 'not selected';
  const fault = status.faults.find(({ program }) => program === 'etcd');
  const compared = snapshot.comparison.members.find((member) => member.name === name);
  if (compared?.hasLeader === true && compared.standing !== 'odd') return 'working';
  if (fault === undefined) return compared?.hasLeader === false ? 'without a leader' : 'working';
  if (status.unfinished.length > 0 || status.certificates.some(({ until }) => until < snapshot.at)) return 'down';
  if (hasEtcdPkiFault(snapshot, name)) return 'down';
  if (fault.state === 'unhealthy') return 'without a leader';
  const isBlank = fault.state === 'absent' && !status.hasJoined;
  if (!isBlank && diagnoseHost(name, status)[0]?.kind !== 'etcd-data') return 'down';
  return status.hasDatabase === true ? 'damaged' : 'without usable data';
}

/** A member has a leader, or passes its health check, only with a quorum. */
const hasQuorum = (snapshot: ClusterSnapshot): boolean =>
  snapshot.cluster !== undefined || snapshot.etcdHosts.some((name) => getMemberState(snapshot, name) === 'working');

/** Returns the repair for a member whose data is damaged or missing. */
function getMemberRepair(snapshot: ClusterSnapshot, host: string): Repair {
  if (!hasQuorum(snapshot))
    return {
      fix: 'the other members need a quorum before this one can be replaced: check them with `npx konverge status`',
    };
  const command = replaceMemberCommand(host);
  return { command, fix: `if its disk is not mounted, mount it and reboot; otherwise run \`${command}\`` };
}

/** What an API server says if its etcd does not respond. */
const etcdError = /\[-\]etcd|:2379|deadline exceeded/;

/** Whether the host's member has a leader according to its metrics port, but has not answered the comparison. */
function hasSilentClientPort(snapshot: ClusterSnapshot, host: string): boolean {
  const { etcdHosts, comparison } = snapshot;
  const wasAsked = etcdHosts.includes(host) && (comparison.members.length > 0 || etcdHosts.length === 1);
  const hasAnswered = comparison.members.some(({ name }) => name === host);
  return wasAsked && !hasAnswered && getHostStatus(snapshot, host)?.etcd?.hasLeader === true;
}

/** Completes a cause on one host with what the other members show. */
export function withOtherMembers(snapshot: ClusterSnapshot, host: string, cause: HostCause): HostCause {
  if (cause.kind === 'etcd-data') return { ...cause, ...getMemberRepair(snapshot, host) };
  if (cause.kind === 'kube-apiserver' && etcdError.test(cause.message) && hasSilentClientPort(snapshot, host)) {
    const message = `etcd runs, but its client port 2379 gives no answer, so ${cause.message}`;
    const fix = `check that no firewall on ${host} blocks TCP port 2379, also on the loopback interface: \`iptables -S\`, \`nft list ruleset\``;
    return { kind: 'etcd', message, fix, isLasting: cause.isLasting };
  }
  if (cause.kind !== 'etcd' || !isBehind(snapshot.comparison, host)) return cause;
  const command = replaceMemberCommand(host);
  const message = `the member does not follow its leader's log, so ${cause.message}`;
  return { ...cause, message, command, fix: `if it does not catch up within minutes, run \`${command}\`` };
}

/** Reports a lost quorum, unless the repair of the members that are down brings it back. */
export function quorumCauses(snapshot: ClusterSnapshot): readonly Cause[] {
  const { etcdHosts, hosts } = snapshot;
  const members = groupBy(etcdHosts, (name) => getMemberState(snapshot, name));
  const count = (state: MemberState): number => members.get(state)?.length ?? 0;
  const isKnown = count('not selected') === 0 && count('unreachable') < etcdHosts.length;
  const isInstalled = hosts.some(({ name }) => getHostStatus(snapshot, name)?.hasJoined);
  const survivors = count('without a leader') + count('down');
  const isRepairable = count('down') > 0 && survivors >= quorumSize(etcdHosts.length);
  if (!isKnown || !isInstalled || isRepairable || hasQuorum(snapshot)) return [];
  const states = [...members].map(
    ([state, names]) => `${names.join(', ')} ${names.length > 1 ? 'are' : 'is'} ${state}`,
  );
  const dataFix = count('damaged') > 0 ? lostDataFix : noDatabaseFix;
  const fix = survivors + count('unreachable') === 0 ? dataFix : recoverQuorumFix(hosts[0]?.vars.cluster.name ?? '');
  const host = (members.get('without a leader') ?? members.get('down') ?? etcdHosts)[0];
  const message = `etcd has lost its quorum: ${states.join('; ')}`;
  return [
    {
      finding: createFinding('error', 'etcd', message, { id: 'etcd-quorum', host, fix }),
      explains: (symptom) => etcdHosts.includes(symptom.host ?? '') || (symptom.area !== 'node' && isOutage(symptom)),
    },
  ];
}

/** An API server that reads from an odd member gives wrong answers to all nodes. */
export const divergenceCauses = ({ comparison }: ClusterSnapshot): readonly Cause[] =>
  listDivergence(comparison).map(({ host, message, fix }) => ({
    finding: createFinding('error', 'etcd', message, {
      fix,
      ...(comparison.verdict === 'split' ? { id: 'etcd-split' } : { id: `etcd-diverged/${host}`, host, command: fix }),
    }),
    explains: (symptom) => isClusterSymptom(symptom) || onHost(host, isOutage)(symptom),
  }));

/** Under an alarm, every member reports that it is unhealthy, and Nodes and pods cannot update their status. */
export function alarmCauses({ etcd }: ClusterSnapshot): readonly Cause[] {
  const state = getResult(etcd);
  return (state === undefined ? [] : listEtcdProblems(state, [])).flatMap(({ alarm, message }): readonly Cause[] => {
    if (alarm === undefined) return [];
    const repair = alarm.startsWith('NOSPACE') && repairWith('npx konverge defrag');
    const finding = createFinding('error', 'etcd', message, { id: 'etcd-alarm', ...repair });
    return [{ finding, explains: (symptom) => isClusterSymptom(symptom) || symptom.id === finding.id }];
  });
}
