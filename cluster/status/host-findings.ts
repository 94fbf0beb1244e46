import { isEtcdMember, isNode } from '../topology.ts';
import type { HostStatus } from './host-probe.ts';
import { type Finding, say } from './schema.ts';
import { type ClusterHost, type ClusterSnapshot, firstCertificate } from './snapshot.ts';

const nearDays = 7;
const farOffMs = 1_000;

/** What is wrong with one host, by its own words. Silence is the worst of it. */
export function hostFindings(sight: ClusterSnapshot, host: ClusterHost): readonly Finding[] {
  const answer = sight.looks.get(host.name);
  if (answer === undefined) return [];
  if ('error' in answer) {
    const { message, details } = answer.error;
    const fix = details.fix === undefined ? {} : { fix: details.fix };
    return [say('error', 'host', `it does not answer: ${message}`, fix)].map((each) => placed(each, host));
  }
  const { said } = answer;
  return [
    ...(isNode(host) ? nodeFindings(said, host) : []),
    ...clockFindings(said, host.vars.status.clockMs),
    ...certificateFindings(sight, host),
    ...memberFindings(said, host),
    ...backupFindings(said, host, sight.at),
    ...[...said.balancer]
      .filter(([, state]) => !state.startsWith('UP'))
      .map(([name, state]) => say('warning', 'vip', `haproxy sends nobody to the API server of ${name} (${state})`)),
    ...said.unfinished.map((work) =>
      say('warning', 'work', `${work} was begun and has not ended`, { fix: 'run the same again: it goes on' }),
    ),
  ].map((each) => placed(each, host));
}

const placed = (finding: Finding, { name }: ClusterHost): Finding => ({
  ...finding,
  host: name,
  message: `${name}: ${finding.message}`,
});

function nodeFindings({ kubelet, endpointMs, api }: HostStatus, { vars }: ClusterHost): readonly Finding[] {
  const { vip, port, name = vip } = vars.cluster.endpoint;
  const logs = { fix: 'look at `crictl ps -a` and at the logs of kube-apiserver and etcd' };
  return [
    ...(kubelet === 'active'
      ? []
      : [say('error', 'node', 'the kubelet does not run', { fix: 'journalctl -u kubelet' })]),
    ...(endpointMs === undefined ? [say('error', 'api', `the API does not answer at ${name}:${port}`)] : []),
    ...(api?.ready === false ? [say('error', 'api', 'its API server is not ready', logs)] : []),
  ];
}

function clockFindings({ clockMs, synchronised }: HostStatus, most: number): readonly Finding[] {
  if (clockMs === undefined) return [say('warning', 'clock', 'chrony does not answer: nobody keeps the clock')];
  if (clockMs > farOffMs) return [say('error', 'clock', `its clock is ${(clockMs / 1000).toFixed(1)} s off`)];
  if (clockMs > most) return [say('warning', 'clock', `its clock is ${Math.round(clockMs)} ms off`)];
  return synchronised ? [] : [say('warning', 'clock', 'its clock follows no time server')];
}

function certificateFindings(sight: ClusterSnapshot, { name, vars }: ClusterHost): readonly Finding[] {
  const first = firstCertificate(sight, name);
  if (first === undefined || first.days >= vars.status.certificateDays) return [];
  return [
    say(first.days < nearDays ? 'error' : 'warning', 'certificate', `${first.path} expires in ${first.days} days`),
  ];
}

/** Only where it is told to make some itself. */
function backupFindings(
  { backup, backupFailed }: HostStatus,
  { groups, vars }: ClusterHost,
  at: Date,
): readonly Finding[] {
  if (vars.backup.schedule === undefined || !groups.includes('controlPlane')) return [];
  const fix = 'journalctl -u konverge-backup; systemctl list-timers';
  if (backupFailed) return [say('warning', 'backup', 'its own last backup failed', { fix })];
  const age = backup === undefined ? Number.POSITIVE_INFINITY : (at.getTime() - backup.getTime()) / 3_600_000;
  if (vars.status.backupHours === 0 || age <= vars.status.backupHours) return [];
  const message =
    backup === undefined ? 'it has made no backup itself' : `its own last backup is ${Math.floor(age)} hours old`;
  return [say('warning', 'backup', message, { fix })];
}

function memberFindings({ etcd }: HostStatus, host: ClusterHost): readonly Finding[] {
  if (etcd === undefined || !isEtcdMember(host)) return [];
  const full = Math.round((etcd.bytes * 100) / etcd.quota);
  return [
    ...(etcd.hasLeader ? [] : [say('error', 'etcd', 'its member of etcd has no leader')]),
    ...(full > host.vars.status.etcdFull
      ? [
          say('warning', 'etcd', `its data fill ${full} % of the quota of etcd`, {
            fix: 'npx konverge defrag; if that frees little, give more: kubeadm.etcdExtraArgs.quota-backend-bytes',
          }),
        ]
      : []),
  ];
}
