import { describeMember } from '../../kube/etcd/members.ts';
import { findEtcdProblems, raftLag } from '../../kube/etcd/state.ts';
import { formatCount } from '../../lib/internal.ts';
import type { ClusterVars } from '../schema/index.ts';
import { isEtcdMember } from '../topology.ts';
import { addonFindings } from './addons.ts';
import { apiFindings } from './api-findings.ts';
import { availabilityFindings } from './availability.ts';
import { encryptionFindings } from './encryption.ts';
import { endpointFindings } from './endpoint-findings.ts';
import { hostFindings } from './host-findings.ts';
import { createFinding, type Finding } from './schema.ts';
import type { ClusterSnapshot } from './snapshot.ts';

const order = ['error', 'warning', 'note'];

/** Returns all findings, most severe first. A component that did not respond is never reported as healthy. */
export function collectFindings(snapshot: ClusterSnapshot): readonly Finding[] {
  const [first] = snapshot.hosts;
  if (first === undefined) return [];
  const findings = [
    ...snapshot.hosts.flatMap((host) => hostFindings(snapshot, host)),
    ...endpointFindings(snapshot, first),
    ...apiFindings(snapshot, first.vars),
    ...dataPlaneFindings(snapshot),
    ...addonsFindings(snapshot),
    ...etcdFindings(snapshot, first.vars.status.etcdLag),
    ...secretsFindings(snapshot, first.vars),
    ...availabilityFindings(snapshot),
    ...backupFindings(snapshot, first.vars.status.backupHours),
    ...driftFindings(snapshot),
  ];
  return findings.toSorted((a, b) => order.indexOf(a.severity) - order.indexOf(b.severity));
}

function addonsFindings({ addons }: ClusterSnapshot): readonly Finding[] {
  if (addons === undefined) return [];
  if ('value' in addons) return addons.value.flatMap(addonFindings);
  return [createFinding('error', 'addon', `the add-ons could not be checked: ${addons.error.message}`)];
}

function secretsFindings({ encryption }: ClusterSnapshot, vars: ClusterVars): readonly Finding[] {
  if (encryption === undefined) return [];
  if ('value' in encryption) return encryptionFindings(encryption.value, vars);
  return [createFinding('warning', 'encryption', `the encryption could not be checked: ${encryption.error.message}`)];
}

function dataPlaneFindings({ dataPlane }: ClusterSnapshot): readonly Finding[] {
  if (dataPlane === undefined) return [];
  if ('error' in dataPlane)
    return [createFinding('error', 'pod', `the data plane could not be tested: ${dataPlane.error.message}`)];
  const { problems, skipped } = dataPlane.value;
  return [
    ...problems.map(({ message, fix }) => createFinding('error', 'pod', message, { fix })),
    ...skipped.map((text) => createFinding('note', 'pod', `skipped ${text}`)),
  ];
}

function etcdFindings({ hosts, etcd }: ClusterSnapshot, maxLag: number): readonly Finding[] {
  const members = hosts.filter(isEtcdMember);
  if (members.length === 0) return [];
  if (etcd === undefined || 'error' in etcd) {
    const reason = etcd === undefined ? 'no API server is ready' : etcd.error.message;
    return [createFinding('error', 'etcd', `cannot query etcd: ${reason}`)];
  }
  const state = etcd.value;
  const lagging = state.statuses.filter((status) => raftLag(state, status) > maxLag);
  return [
    ...findEtcdProblems(state, members).map((message) =>
      createFinding('error', 'etcd', message, message.includes('NOSPACE') ? { fix: 'npx konverge defrag' } : {}),
    ),
    ...lagging.map((status) => {
      const member = state.members.find(({ id }) => id === status.id);
      const name = member === undefined ? status.id : describeMember(member);
      return createFinding('warning', 'etcd', `etcd member ${name} is ${raftLag(state, status)} raft entries behind`);
    }),
  ];
}

function backupFindings({ backup, at }: ClusterSnapshot, hours: number): readonly Finding[] {
  const age = backup === undefined ? Number.POSITIVE_INFINITY : (at.getTime() - backup.at.getTime()) / 3_600_000;
  if (hours === 0 || age <= hours) return [];
  const message =
    backup === undefined ? 'there is no backup' : `the last backup is ${formatCount(Math.floor(age), 'hour')} old`;
  return [createFinding('warning', 'backup', message, { fix: 'npx konverge backup' })];
}

function driftFindings({ drift }: ClusterSnapshot): readonly Finding[] {
  if (drift === undefined) return [];
  const { changes, hosts, failed } = drift;
  const fix = 'npx konverge site --check --diff';
  const message = `npx konverge site would make ${formatCount(changes, 'change')} on ${hosts.join(', ')}`;
  return [
    ...(changes === 0 ? [] : [createFinding('warning', 'drift', message, { fix })]),
    ...failed.map((host) => createFinding('error', 'drift', `npx konverge site --check failed: ${host}`, { fix })),
  ];
}
