// Lists the causes of a cluster's faults, in the order in which to repair them.

import { createFinding, type Finding, withHost } from '../../cluster/core/status.ts';
import { type ClusterHost, isControlPlane, isEtcdMember, isNode } from '../../cluster/core/topology.ts';
import { expiryFindings } from '../../cluster/features/certificates/status.ts';
import {
  describeDisks,
  diagnoseHost,
  type HostCause,
  nearlyFullPercent,
  repairWith,
  withReason,
} from '../../kube/diagnosis/host-causes.ts';
import { kubeletClientFile, kubeletConf, kubeletServingFile } from '../../kube/paths.ts';
import { findNode, readinessFindings } from '../../roles/verify/internal.ts';
import { encryptionCauses } from './encryption-causes.ts';
import { alarmCauses, divergenceCauses, quorumCauses, withOtherMembers } from './etcd-causes.ts';
import { listUnfinished } from './host-findings.ts';
import { listOwnCertificates, pkiCauses } from './pki-causes.ts';
import type { Pressure } from './reasons.ts';
import { type ClusterSnapshot, getHostStatus, getResult } from './snapshot.ts';
import { type Cause, type Explains, inAreas, isClusterSymptom, isOutage, onHost } from './symptoms.ts';

export function listCauses(snapshot: ClusterSnapshot): readonly Cause[] {
  const { hosts, cluster } = snapshot;
  return [
    ...divergenceCauses(snapshot),
    ...quorumCauses(snapshot),
    ...hosts.flatMap((host) => unreachableCauses(snapshot, host)),
    ...alarmCauses(snapshot),
    ...encryptionCauses(snapshot),
    ...hosts.flatMap((host) => hostCauses(snapshot, host)),
    ...(getResult(cluster)?.pressure ?? []).flatMap((pressure) => pressureCauses(snapshot, pressure)),
    ...hosts.filter(isNode).flatMap(({ name }) => nodeCauses(snapshot, name)),
  ];
}

/** Without a ready API server, a fault in the control plane also explains why other hosts get no response. */
function explainsOutage({ cluster }: ClusterSnapshot, host: ClusterHost): Explains {
  const affectsAll = cluster === undefined && (isControlPlane(host) || isEtcdMember(host));
  const isLocal = onHost(host.name, isOutage);
  return (symptom) => isLocal(symptom) || (affectsAll && isClusterSymptom(symptom));
}

function unreachableCauses(snapshot: ClusterSnapshot, host: ClusterHost): readonly Cause[] {
  const outcome = snapshot.statuses.get(host.name);
  if (outcome === undefined || 'value' in outcome) return [];
  const { message, details } = outcome.error;
  const finding = createFinding('error', 'host', `unreachable: ${message}`, { fix: details.fix });
  return [createHostCause('unreachable', host, finding, explainsOutage(snapshot, host))];
}

const createHostCause = (kind: string, { name }: ClusterHost, finding: Finding, explains: Explains): Cause => ({
  finding: { ...withHost(finding, name), id: `${kind}/${name}` },
  explains,
});

function hostCauses(snapshot: ClusterSnapshot, host: ClusterHost): readonly Cause[] {
  const status = getHostStatus(snapshot, host.name);
  // Until it is adopted, a host has the programs of another installer.
  if (status === undefined || status.unfinished.includes('adopt')) return [];
  const explains = explainsOutage(snapshot, host);
  if (isNode(host) && !status.hasJoined && status.unfinished.length === 0) {
    const message = `the host is new or was reinstalled: it has no ${kubeletConf}`;
    const finding = createFinding('error', 'node', message, repairWith('npx konverge site'));
    return [createHostCause('blank', host, finding, (symptom) => symptom.host === host.name || explains(symptom))];
  }
  // An operation stops programs on purpose, and starts them when it is resumed.
  const isStopped = status.faults.some(({ state }) => state === 'stopped' || state === 'absent');
  return [
    ...(isStopped ? listUnfinished(status, host.name).slice(0, 1) : []).map(({ message, fix }) =>
      createHostCause('unfinished', host, createFinding('error', 'work', message, { fix }), explains),
    ),
    ...pkiCauses(snapshot, host.name, explains),
    ...findExpired(snapshot, host).map((finding) => createHostCause('expired', host, finding, explains)),
    ...diagnoseHost(host.name, status).map((cause) => programCause(snapshot, host, cause)),
  ];
}

/** An expired CA comes last among the findings, and must be replaced first. The kubelet's certificates stop no other program. */
function findExpired(snapshot: ClusterSnapshot, host: ClusterHost): readonly Finding[] {
  const { at } = snapshot;
  const expired = listOwnCertificates(snapshot, host.name).filter(
    ({ path, until }) => until < at && path !== kubeletClientFile && path !== kubeletServingFile,
  );
  return expiryFindings(expired, host, at)
    .slice(-1)
    .map((finding) => ({ ...finding, command: finding.mend }));
}

const areas: Readonly<Record<HostCause['kind'], Finding['area']>> = {
  disk: 'node',
  containerd: 'node',
  kubelet: 'node',
  'kubelet-certificate': 'certificate',
  etcd: 'etcd',
  'etcd-data': 'etcd',
  'kube-apiserver': 'api',
  'kube-controller-manager': 'pod',
  'kube-scheduler': 'pod',
  haproxy: 'vip',
  'konverge-haproxy': 'vip',
  keepalived: 'vip',
};

function programCause(snapshot: ClusterSnapshot, host: ClusterHost, cause: HostCause): Cause {
  const { kind, message, fix, command } = withOtherMembers(snapshot, host.name, cause);
  const area = areas[kind];
  const isDependent = area === 'pod' ? onHost(host.name, inAreas('pod')) : explainsOutage(snapshot, host);
  // Such as a disagreement about the leader.
  const isSharedSymptom: Explains = (symptom) => symptom.host === undefined && area !== 'pod' && inAreas(area)(symptom);
  const finding = createFinding('error', area, message, { fix, command });
  return createHostCause(kind, host, finding, (symptom) => isDependent(symptom) || isSharedSymptom(symptom));
}

const resources = { DiskPressure: 'disk space', MemoryPressure: 'memory', PIDPressure: 'process IDs' };

function pressureCauses(snapshot: ClusterSnapshot, { node: host, condition }: Pressure): readonly Cause[] {
  if (!snapshot.statuses.has(host)) return [];
  const disks = condition === 'DiskPressure' ? (getHostStatus(snapshot, host)?.disks ?? []) : [];
  const [disk] = describeDisks(
    disks.filter(({ user }) => user !== 'etcd'),
    nearlyFullPercent,
  );
  const message = withReason(`Node ${host} has ${condition}, so its kubelet evicts pods`, disk?.message);
  const fix = `${disk?.fix ?? `free ${resources[condition]} on ${host}`}; by default, the condition ends 5 minutes later`;
  const finding = createFinding('error', 'node', message, { id: `${condition}/${host}`, host, fix });
  return [{ finding, explains: onHost(host, inAreas('pod')) }];
}

function nodeCauses({ cluster, reasons }: ClusterSnapshot, host: string): readonly Cause[] {
  const nodes = getResult(cluster)?.nodes;
  if (nodes === undefined) return [];
  const node = findNode(nodes, host);
  const cause = reasons?.nodes.get(host);
  const repair = node === undefined ? repairWith('npx konverge site') : { fix: cause?.fix, command: cause?.command };
  return readinessFindings(host, node).map((message) => ({
    finding: createFinding('error', 'node', cause?.message ?? message, { id: `node/${host}`, host, ...repair }),
    explains: onHost(host, inAreas('pod')),
  }));
}
