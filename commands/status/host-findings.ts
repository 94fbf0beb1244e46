import { createFinding, type Finding, withHost } from '../../cluster/core/status.ts';
import { type ClusterHost, isControlPlane, isEtcdMember, isNode } from '../../cluster/core/topology.ts';
import { getRenewalSchedule } from '../../cluster/features/certificates/schedule.ts';
import { expiryFindings, renewalFindings } from '../../cluster/features/certificates/status.ts';
import { getEndpoint } from '../../cluster/features/endpoint/schema.ts';
import { getRequiredSysctls } from '../../cluster/features/host/requirements.ts';
import { describeDisks, nearlyFullPercent } from '../../kube/diagnosis/host-causes.ts';
import { chronySilent, clockFix } from '../../kube/host/clock.ts';
import { checkSysctlConf } from '../../kube/host/sysctl-conf.ts';
import { findOperations } from '../../kube/unfinished.ts';
import type { Diagnostic } from '../../lib/index.ts';
import { formatCount } from '../../lib/internal.ts';
import { clockNotSynchronized, endpointUnreachable, kubeletFindings } from '../../roles/verify/internal.ts';
import { describeStage } from '../rotate-ca/progress.ts';
import type { HostStatus } from './host-probe.ts';
import { listOwnCertificates } from './pki-causes.ts';
import { repositoryKeyFindings } from './repository-key.ts';
import { type ClusterSnapshot, findFirstExpiry, getHostStatus, type ProbedHost } from './snapshot.ts';

const criticalClockMs = 1_000;

/** Returns the findings that come from the probe of one host. */
export function hostFindings(snapshot: ClusterSnapshot, host: ClusterHost): readonly Finding[] {
  const status = getHostStatus(snapshot, host.name);
  if (status === undefined) return [];
  const schedule = getRenewalSchedule(host, snapshot.hosts.find(isControlPlane));
  return [
    ...(isNode(host) ? nodeFindings(status, host) : []),
    ...clockFindings(status, host.vars.status.clockMs),
    ...expiryFindings(listOwnCertificates(snapshot, host.name), host, snapshot.at),
    ...renewalFindings({ ...status, schedule }, host, findFirstExpiry(snapshot, host.name)?.days, snapshot.at),
    ...repositoryKeyFindings(status.repositoryKey, snapshot.at),
    ...sysctlFindings(status, host),
    ...memberFindings(status, host),
    ...backupFindings(status, host, snapshot.at),
    ...describeDisks(status.disks, nearlyFullPercent).map(({ message, fix }) =>
      createFinding('warning', 'node', message, { fix }),
    ),
    ...listUnfinished(status, host.name).map(({ message, fix }) => createFinding('warning', 'work', message, { fix })),
  ].map((finding) => withHost(finding, host.name));
}

export const listUnfinished = ({ unfinished, rotation = '' }: HostStatus, host: string): readonly Diagnostic[] =>
  findOperations(unfinished).map(({ name, fix }) =>
    name === 'rotate-ca'
      ? describeStage(rotation)
      : { message: `${name} was started but has not finished`, fix: fix(host) },
  );

function nodeFindings(
  { kubelet, missingUnit, endpointMs, api }: ProbedHost,
  { vars }: ClusterHost,
): readonly Finding[] {
  const { host, port } = getEndpoint(vars.cluster);
  return [
    ...kubeletFindings(kubelet).map((message) =>
      createFinding('error', 'node', message, { fix: 'journalctl -u kubelet' }),
    ),
    ...(missingUnit?.isRunning === true
      ? [createFinding('note', 'node', missingUnit.message, { fix: missingUnit.fix })]
      : []),
    ...(endpointMs === undefined ? [createFinding('error', 'api', endpointUnreachable(`${host}:${port}`))] : []),
    ...(api?.ready === false ? [createFinding('error', 'api', 'the API server is not ready')] : []),
  ];
}

const sysctlFindings = ({ sysctlConf = new Map() }: HostStatus, host: ClusterHost): readonly Finding[] =>
  checkSysctlConf(sysctlConf, getRequiredSysctls(host)).map(({ message, fix }) =>
    createFinding('warning', 'host', message, { fix }),
  );

function clockFindings({ clockMs, synchronized, isChronySilent }: HostStatus, maxOffsetMs: number): readonly Finding[] {
  if (isChronySilent) return [createFinding('warning', 'clock', chronySilent.message, { fix: chronySilent.fix })];
  if (clockMs === undefined)
    return synchronized
      ? []
      : [createFinding('warning', 'clock', 'chrony is not running, so the clock is not synchronized')];
  if (clockMs > criticalClockMs)
    return [createFinding('error', 'clock', `the clock is off by ${(clockMs / 1000).toFixed(1)} s`)];
  if (clockMs > maxOffsetMs)
    return [createFinding('warning', 'clock', `the clock is off by ${Math.round(clockMs)} ms`)];
  return synchronized ? [] : [createFinding('warning', 'clock', clockNotSynchronized, { fix: clockFix })];
}

/** Checks the scheduled backups of a control-plane node, unless `backup.schedule` is `never`. */
function backupFindings(
  { backup, backupFailed, backupTimerSince }: HostStatus,
  { groups, vars }: ClusterHost,
  at: Date,
): readonly Finding[] {
  if (vars.backup.schedule === 'never' || !groups.includes('controlPlane')) return [];
  const hasTimer = backupFailed || backupTimerSince !== undefined;
  const fix = hasTimer
    ? 'journalctl -u konverge-backup; systemctl list-timers'
    : 'npx konverge site --tags backup-schedule';
  if (backupFailed) return [createFinding('warning', 'backup', 'the last scheduled backup failed', { fix })];
  // A new timer has not had the time to run.
  const since = backup ?? backupTimerSince;
  const age = since === undefined ? Number.POSITIVE_INFINITY : (at.getTime() - since.getTime()) / 3_600_000;
  if (vars.status.backupHours === 0 || age <= vars.status.backupHours) return [];
  const message =
    backup === undefined
      ? 'there is no scheduled backup'
      : `the last scheduled backup is ${formatCount(Math.floor(age), 'hour')} old`;
  return [createFinding('warning', 'backup', message, { fix })];
}

function memberFindings({ etcd }: HostStatus, host: ClusterHost): readonly Finding[] {
  if (etcd === undefined || !isEtcdMember(host)) return [];
  const percentUsed = Math.round((etcd.bytes * 100) / etcd.quota);
  const message = `the etcd database uses ${percentUsed}% of its quota`;
  const fix = 'run npx konverge defrag; if that frees too little, raise kubeadm.etcdExtraArgs.quota-backend-bytes';
  return [
    ...(etcd.hasLeader ? [] : [createFinding('error', 'etcd', 'the etcd member has no leader')]),
    ...(percentUsed > host.vars.status.etcdFull ? [createFinding('warning', 'etcd', message, { fix })] : []),
  ];
}
