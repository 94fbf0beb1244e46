import { createFinding, type Finding } from '../../cluster/core/status.ts';
import { type ClusterHost, isControlPlane, isEtcdMember } from '../../cluster/core/topology.ts';
import { addonFindings } from '../../cluster/features/addons/status.ts';
import { getBalancer } from '../../cluster/features/endpoint/modes.ts';
import { getEndpoint } from '../../cluster/features/endpoint/schema.ts';
import { typhaFindings } from '../../cluster/features/network/plugins/calico-default.ts';
import { releaseFindings } from '../../cluster/features/release-notes.ts';
import { encryptionFindings } from '../../cluster/features/security/status.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import { encryptBackupsFix } from '../../kube/backup/recipients.ts';
import { describeMember } from '../../kube/etcd/members.ts';
import { protectCommand } from '../../kube/etcd/repairs.ts';
import { listEtcdProblems, raftLag } from '../../kube/etcd/state.ts';
import { abbreviateNames, formatCount, groupBy } from '../../lib/internal.ts';
import { hasEnded, vipFindings } from '../../roles/verify/internal.ts';
import { apiFindings } from './api-findings.ts';
import { listCauses } from './causes.ts';
import { hostFindings } from './host-findings.ts';
import { uncheckedKeyFindings } from './pki-causes.ts';
import { securityFindings } from './security-findings.ts';
import { type ClusterSnapshot, getHostStatus, getResult, listVipHolders } from './snapshot.ts';
import { attributeSymptoms, type Symptom } from './symptoms.ts';

const order = ['error', 'warning', 'note'];

/** Returns all findings, most severe first, and causes before symptoms. A component that did not respond is never reported as healthy. */
export function collectFindings(snapshot: ClusterSnapshot): readonly Finding[] {
  const [first] = snapshot.hosts;
  if (first === undefined) return [];
  const findings = [
    ...snapshot.hosts.flatMap((host) => hostFindings(snapshot, host)),
    ...endpointFindings(snapshot, first),
    ...apiFindings(snapshot, first.vars),
    ...nodeCheckFindings(snapshot),
    ...extensionFindings(snapshot),
    ...dataPlaneFindings(snapshot),
    ...addonsFindings(snapshot),
    ...etcdFindings(snapshot, first.vars.status.etcdLag),
    ...secretsFindings(snapshot, (snapshot.hosts.find(isControlPlane) ?? first).vars),
    ...typhaFindings(snapshot.hosts, getResult(snapshot.cluster)?.pods.filter((pod) => !hasEnded(pod)) ?? []),
    ...uncheckedKeyFindings(snapshot),
    ...availabilityFindings(snapshot),
    ...protectionFindings(snapshot),
    ...backupFindings(snapshot, first.vars.status.backupHours),
    ...plainBackupFindings(snapshot, first.vars),
    ...driftFindings(snapshot),
    ...securityFindings(snapshot),
    ...releaseFindings(snapshot.hosts, snapshot.at),
  ];
  return attributeSymptoms(listCauses(snapshot), findings).toSorted(
    (a, b) => order.indexOf(a.severity) - order.indexOf(b.severity),
  );
}

function nodeCheckFindings({ nodeChecks }: ClusterSnapshot): readonly Finding[] {
  if (nodeChecks === undefined) return [];
  if ('value' in nodeChecks) return nodeChecks.value;
  return [
    createFinding('note', 'node', `the nodes' ports and bridges could not be checked: ${nodeChecks.error.message}`),
  ];
}

function extensionFindings({ extensions }: ClusterSnapshot): readonly Finding[] {
  if (extensions === undefined) return [];
  if ('value' in extensions)
    return extensions.value.map(({ message, fix }) => createFinding('warning', 'api', message, { fix }));
  return [
    createFinding('warning', 'api', `webhooks and APIServices could not be checked: ${extensions.error.message}`),
  ];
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

function dataPlaneFindings({ dataPlane }: ClusterSnapshot): readonly Symptom[] {
  if (dataPlane === undefined) return [];
  if ('error' in dataPlane)
    return [createFinding('error', 'pod', `the data plane could not be tested: ${dataPlane.error.message}`)];
  const { problems, skipped, unverified = [] } = dataPlane.value;
  return [
    ...problems.map(({ message, fix, hosts }) => ({
      ...createFinding('error', 'pod', message, { fix }),
      about: hosts,
    })),
    ...unverified.map(({ message, fix }) => createFinding('warning', 'pod', message, { fix })),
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
    // An alarm is among the causes.
    ...listEtcdProblems(state, members).flatMap(({ message, host, alarm }) =>
      alarm === undefined ? [createFinding('error', 'etcd', message, { host })] : [],
    ),
    ...lagging.map((status) => {
      const member = state.members.find(({ id }) => id === status.id);
      const name = member === undefined ? status.id : describeMember(member);
      return createFinding('warning', 'etcd', `etcd member ${name} is ${raftLag(state, status)} raft entries behind`);
    }),
  ];
}

function protectionFindings(snapshot: ClusterSnapshot): readonly Finding[] {
  const names = snapshot.hosts
    .map(({ name }) => name)
    .filter((name) => getHostStatus(snapshot, name)?.isEtcdUnprotected);
  const message = `etcd on ${abbreviateNames(names)} would start a new, empty cluster if it lost its data directory`;
  const fix = `its next restart by konverge prevents that; to restart it now, run \`${protectCommand}\``;
  return names.length === 0 ? [] : [createFinding('note', 'etcd', message, { fix, command: protectCommand })];
}

function backupFindings({ backup, at }: ClusterSnapshot, hours: number): readonly Finding[] {
  const age = backup === undefined ? Number.POSITIVE_INFINITY : (at.getTime() - backup.at.getTime()) / 3_600_000;
  if (hours === 0 || age <= hours) return [];
  const message =
    backup === undefined ? 'there is no backup' : `the last backup is ${formatCount(Math.floor(age), 'hour')} old`;
  return [createFinding('warning', 'backup', message, { fix: 'npx konverge backup' })];
}

function plainBackupFindings({ backup }: ClusterSnapshot, { backup: { recipients } }: ClusterVars): readonly Finding[] {
  if (backup?.isPlain !== true || recipients?.length === 0) return [];
  const fix = `${recipients === undefined ? `${encryptBackupsFix}; then run ` : ''}npx konverge backup`;
  return [createFinding('warning', 'backup', "the last backup has the cluster's keys, and is not encrypted", { fix })];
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

const prefix = 'the cluster is not highly available';

/** Notes a shape in which the failure of one machine stops the API. It counts what the cluster reports, regardless of `--limit`. */
function availabilityFindings({ cluster, etcd }: Pick<ClusterSnapshot, 'cluster' | 'etcd'>): readonly Finding[] {
  const nodes = getResult(cluster)?.nodes ?? [];
  const [only, ...others] = nodes.filter(({ controlPlane }) => controlPlane);
  if (only !== undefined && others.length === 0) {
    const fix = 'use three control-plane nodes, or keep a recent backup';
    return [createFinding('note', 'api', `${prefix}: ${only.name} is its only control-plane node`, { fix })];
  }
  const members = getResult(etcd)?.members ?? [];
  const voters = members.filter(({ learner }) => !learner).length;
  if (voters === 0 || voters > 2) return [];
  const message = `${prefix}: etcd has ${voters === 1 ? 'one voting member' : 'two voting members'}, and stops if one fails`;
  return [createFinding('note', 'etcd', message, { fix: 'use three etcd members' })];
}

/** Returns the findings about the load balancers that konverge runs. They keep the area `vip` in every mode. */
function endpointFindings(snapshot: ClusterSnapshot, { vars }: ClusterHost): readonly Symptom[] {
  const { vip } = getEndpoint(vars.cluster);
  if (vip === undefined) return localHaproxyFindings(snapshot);
  const fix = 'run `journalctl -u keepalived` on the control-plane nodes';
  const holderProblems = snapshot.hosts.some(isControlPlane) ? vipFindings(vip, listVipHolders(snapshot)) : [];
  return [
    ...snapshot.hosts.flatMap(({ name: host }) =>
      listBackendsNotUp(getHostStatus(snapshot, host)?.balancer ?? new Map()).map(({ message, backend }) => ({
        ...createFinding('warning', 'vip', `${host}: ${message}`, { host }),
        about: [backend],
      })),
    ),
    ...holderProblems.map((message) => createFinding('error', 'vip', message, { fix })),
  ];
}

const listBackendsNotUp = (
  backends: ReadonlyMap<string, string>,
): readonly { readonly message: string; readonly backend: string }[] =>
  [...backends]
    .filter(([, state]) => !state.startsWith('UP'))
    .map(([backend, state]) => ({ backend, message: `haproxy reports the API server of ${backend} as ${state}` }));

interface HaproxyProblem {
  readonly host: string;
  readonly message: string;
  readonly fix?: string;
  readonly backend?: string;
}

/** Reports each problem once with the nodes that have it, because one failed API server affects all of them. */
function localHaproxyFindings(snapshot: ClusterSnapshot): readonly Symptom[] {
  const controlPlanes = snapshot.hosts.filter((host) => isControlPlane(host) && host.state === undefined);
  const problems = snapshot.hosts.flatMap((host): readonly HaproxyProblem[] => {
    const backends = getBalancer(host) && getHostStatus(snapshot, host.name)?.balancer;
    if (backends === undefined) return [];
    const fix = 'npx konverge site --tags haproxy';
    if (backends.size === 0) return [{ host: host.name, message: 'haproxy does not respond', fix }];
    const missing = controlPlanes.filter(({ name }) => !backends.has(name));
    return [
      ...listBackendsNotUp(backends).map((problem) => ({ ...problem, host: host.name })),
      ...missing.map(({ name }) => ({ host: host.name, message: `haproxy lacks the API server of ${name}`, fix })),
    ];
  });
  return [...groupBy(problems, ({ message }) => message)].map(([message, affected]) => {
    const [{ host, fix, backend }] = affected;
    const hosts = affected.map((problem) => problem.host);
    const finding = createFinding('warning', 'vip', `${abbreviateNames(hosts)}: ${message}`, {
      fix,
      ...(hosts.length === 1 && { host }),
    });
    return { ...finding, about: backend === undefined ? hosts : [backend] };
  });
}
