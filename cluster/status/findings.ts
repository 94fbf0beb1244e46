import type { HostView } from '../../lib/index.ts';
import { describeMember, findEtcdProblems, raftLag } from '../../lib/kubernetes/internal.ts';
import { isControlPlane } from '../nodes.ts';
import type { ClusterVars } from '../schema/index.ts';
import { isEtcdMember } from '../topology.ts';
import { apiFindings } from './api-findings.ts';
import { hostFindings } from './host-findings.ts';
import { type Finding, say } from './schema.ts';
import { type ClusterSnapshot, reached } from './snapshot.ts';

const order = ['error', 'warning', 'note'];

/** What is worth saying of what was seen, worst first. What did not answer is never taken for well. */
export function findingsOf(sight: ClusterSnapshot): readonly Finding[] {
  const [first] = sight.hosts;
  if (first === undefined) return [];
  const found = [
    ...sight.hosts.flatMap((host) => hostFindings(sight, host)),
    ...vipFindings(sight, first),
    ...apiFindings(sight, first.vars),
    ...dataPlaneFindings(sight),
    ...memberFindings(sight, first.vars.status.etcdLag),
    ...backupFindings(sight, first.vars.status.backupHours),
    ...driftFindings(sight),
  ];
  return found.toSorted((a, b) => order.indexOf(a.severity) - order.indexOf(b.severity));
}

function vipFindings({ hosts, looks }: ClusterSnapshot, { vars }: HostView<ClusterVars>): readonly Finding[] {
  const holders = hosts.filter(({ name }) => reached(looks, name)?.holdsVip).map(({ name }) => name);
  if (holders.length === 1 || !hosts.some(isControlPlane)) return [];
  const { vip } = vars.cluster.endpoint;
  const message =
    holders.length === 0
      ? `no control plane that answers holds the VIP ${vip}`
      : `the VIP ${vip} is on ${holders.join(' and ')} at once`;
  return [say('error', 'vip', message, { fix: 'journalctl -u keepalived on the control planes' })];
}

function dataPlaneFindings({ dataPlane }: ClusterSnapshot): readonly Finding[] {
  if (dataPlane === undefined) return [];
  if ('error' in dataPlane)
    return [say('error', 'pod', `the data plane could not be tested: ${dataPlane.error.message}`)];
  const { problems, skipped } = dataPlane.said;
  return [
    ...problems.map(({ message, fix }) => say('error', 'pod', message, { fix: fix })),
    ...skipped.map((text) => say('note', 'pod', `skipped ${text}`)),
  ];
}

function memberFindings({ hosts, etcd }: ClusterSnapshot, most: number): readonly Finding[] {
  const members = hosts.filter(isEtcdMember);
  if (members.length === 0) return [];
  if (etcd === undefined || 'error' in etcd) {
    const why = etcd === undefined ? 'no API server is ready to ask it through' : etcd.error.message;
    return [say('error', 'etcd', `etcd could not be asked: ${why}`)];
  }
  const { said } = etcd;
  const late = said.statuses.filter((status) => raftLag(said, status) > most);
  return [
    ...findEtcdProblems(said, members).map((message) =>
      say('error', 'etcd', message, message.includes('NOSPACE') ? { fix: 'npx konverge defrag' } : {}),
    ),
    ...late.map((status) => {
      const member = said.members.find(({ id }) => id === status.id);
      const name = member === undefined ? status.id : describeMember(member);
      return say('warning', 'etcd', `etcd: ${name} lacks ${raftLag(said, status)} entries of the log`);
    }),
  ];
}

function backupFindings({ backup, at }: ClusterSnapshot, hours: number): readonly Finding[] {
  const age = backup === undefined ? Number.POSITIVE_INFINITY : (at.getTime() - backup.at.getTime()) / 3_600_000;
  if (hours === 0 || age <= hours) return [];
  const message = backup === undefined ? 'there is no backup' : `the last backup is ${Math.floor(age)} hours old`;
  return [say('warning', 'backup', message, { fix: 'npx konverge backup' })];
}

function driftFindings({ drift }: ClusterSnapshot): readonly Finding[] {
  if (drift === undefined) return [];
  const { changes, hosts, failed } = drift;
  const fix = 'npx konverge site --check --diff';
  return [
    ...(changes === 0
      ? []
      : [say('warning', 'drift', `npx konverge site would change ${changes} things on ${hosts.join(', ')}`, { fix })]),
    ...failed.map((host) =>
      say('error', 'drift', `npx konverge site --check did not come to its end: ${host}`, { fix }),
    ),
  ];
}
