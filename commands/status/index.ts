import type { Finding, Status } from '../../cluster/core/status.ts';
import { isControlPlane } from '../../cluster/core/topology.ts';
import { toAddonsSection } from '../../cluster/features/addons/status.ts';
import { getEndpoint } from '../../cluster/features/endpoint/schema.ts';
import { toEncryptionSection } from '../../cluster/features/security/status.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import { findLeader, raftLag } from '../../kube/etcd/state.ts';
import { badInput, type ReadContext } from '../../lib/index.ts';
import { omitUndefined } from '../../lib/internal.ts';
import { hasClusterVars } from '../hooks.ts';
import { collectFindings } from './findings.ts';
import {
  type ClusterSnapshot,
  findFirstExpiry,
  getHostStatus,
  getResult,
  listVipHolders,
  takeSnapshot,
} from './snapshot.ts';

/** Returns the state of the cluster as `--json` prints it. It changes nothing. */
export async function getStatus(
  context: ReadContext<ClusterVars>,
  { drift }: { readonly drift: boolean },
): Promise<Status> {
  if (!context.inventory.every(hasClusterVars)) {
    throw badInput('status checks a Kubernetes cluster, and this inventory does not have the vars of one', {
      fix: 'to detect drift, run `npx konverge site --check --exit-code`, which exits with 5 if a host would change',
    });
  }
  return buildStatus(await takeSnapshot(context, drift));
}

/** Evaluates a snapshot and builds the status document. */
export function buildStatus(snapshot: ClusterSnapshot): Status {
  const { hosts, at, backup, drift } = snapshot;
  const addons = hosts.some(({ vars }) => vars.addons !== undefined) && getResult(snapshot.addons);
  const encryption = getResult(snapshot.encryption);
  const findings = [...collectFindings(snapshot)];
  const state = getResult(snapshot.cluster);
  const controlPlanes = hosts.filter(isControlPlane);
  return {
    schema: 1,
    cluster: hosts[0]?.vars.cluster.name ?? '',
    at: at.toISOString(),
    exitCode: getExitCode(findings),
    findings,
    hosts: hosts.map(({ name }) => buildHostEntry(snapshot, name)),
    nodes: (state?.nodes ?? []).map(({ name, ready, version, lease }) => ({
      name,
      ready,
      kubelet: version,
      cordoned: state?.cordoned.has(name) ?? false,
      heldBy: lease === undefined ? [] : [lease],
    })),
    apiServers: controlPlanes.map(({ name }) => {
      const status = getHostStatus(snapshot, name);
      const version = status?.api?.version;
      const behind = Object.fromEntries(status?.balancer ?? []);
      return { host: name, ready: status?.api?.ready ?? false, ...(version !== undefined && { version }), behind };
    }),
    images: Object.fromEntries([...(state?.images ?? [])].map(([host, images]) => [host, { ...images }])),
    ...buildEtcdSection(snapshot),
    ...buildDataPlaneSection(snapshot),
    ...(addons && { addons: toAddonsSection(addons) }),
    ...omitUndefined({ encryption: encryption && toEncryptionSection(encryption) }),
    ...buildEndpointSection(snapshot),
    ...(backup && { backup: { file: backup.file, at: backup.at.toISOString(), bytes: backup.bytes } }),
    unfinished: hosts.flatMap(({ name }) =>
      (getHostStatus(snapshot, name)?.unfinished ?? []).map((work) => ({ host: name, work })),
    ),
    ...(drift && { drift: { changes: drift.changes, hosts: [...drift.hosts], failed: [...drift.failed] } }),
  };
}

/** Returns 4 if a host is unreachable, 2 for errors, 5 for only warnings, and otherwise 0. */
function getExitCode(findings: readonly Finding[]): number {
  const errors = findings.filter(({ severity }) => severity === 'error');
  if (errors.some(({ area }) => area === 'host')) return 4;
  if (errors.length > 0) return 2;
  return findings.some(({ severity }) => severity === 'warning') ? 5 : 0;
}

function buildHostEntry(snapshot: ClusterSnapshot, name: string): Status['hosts'][number] {
  const status = getHostStatus(snapshot, name);
  const certificate = findFirstExpiry(snapshot, name);
  const details = {
    kubelet: status?.version,
    clockMs: status?.clockMs,
    endpointMs: status?.endpointMs,
    renewal: status?.renewal,
    certificate,
  };
  return { name, reached: status !== undefined, ...omitUndefined(details) };
}

function buildEndpointSection(snapshot: ClusterSnapshot): Pick<Status, 'endpoint' | 'vip'> {
  const endpoint = snapshot.hosts[0] && getEndpoint(snapshot.hosts[0].vars.cluster);
  return {
    ...(endpoint && { endpoint: { mode: endpoint.mode, host: endpoint.host, port: endpoint.port } }),
    vip: { address: endpoint?.vip ?? '', holders: listVipHolders(snapshot) },
  };
}

function buildDataPlaneSection({ dataPlane }: ClusterSnapshot): Pick<Status, 'dataPlane'> {
  if (dataPlane === undefined || 'error' in dataPlane) return {};
  const { problems, verified, skipped } = dataPlane.value;
  return {
    dataPlane: { problems: problems.map(({ message }) => message), verified: [...verified], skipped: [...skipped] },
  };
}

function buildEtcdSection({ etcd, hosts }: ClusterSnapshot): Pick<Status, 'etcd'> {
  if (etcd === undefined || 'error' in etcd) return {};
  const state = etcd.value;
  const leader = findLeader(state);
  return {
    etcd: {
      topology: hosts[0]?.vars.cluster.etcd ?? 'stacked',
      ...(leader !== undefined && { leader }),
      members: state.members.map(({ id, name, healthy, learner }) => {
        const status = state.statuses.find((entry) => entry.id === id);
        const details = status && {
          version: status.version,
          bytes: status.size,
          bytesInUse: status.inUse,
          lag: raftLag(state, status),
        };
        return { name, healthy, voter: !learner, ...details };
      }),
      alarms: [...state.alarms],
    },
  };
}
