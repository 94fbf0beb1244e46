import type { ReadContext } from '../../lib/index.ts';
import { findLeader, raftLag } from '../../lib/kubernetes/internal.ts';
import { isControlPlane } from '../nodes.ts';
import type { ClusterVars } from '../schema/index.ts';
import { findingsOf } from './findings.ts';
import type { Finding, Status } from './schema.ts';
import { type ClusterSnapshot, firstCertificate, reached, takeSnapshot } from './snapshot.ts';

/** The state of the cluster as `--json` prints it. Reads only. */
export async function getStatus(
  eyes: ReadContext<ClusterVars>,
  { drift }: { readonly drift: boolean },
): Promise<Status> {
  return buildStatus(await takeSnapshot(eyes, drift));
}

/** What was seen and what is to be said of it, in the documented shape. */
export function buildStatus(sight: ClusterSnapshot): Status {
  const { hosts, looks, at, backup, drift } = sight;
  const findings = [...findingsOf(sight)];
  const said = sight.cluster !== undefined && 'said' in sight.cluster ? sight.cluster.said : undefined;
  const controlPlanes = hosts.filter(isControlPlane);
  return {
    schema: 1,
    cluster: hosts[0]?.vars.cluster.name ?? '',
    at: at.toISOString(),
    exitCode: exitCodeOf(findings),
    findings,
    hosts: hosts.map(({ name }) => hostRow(sight, name)),
    nodes: (said?.nodes ?? []).map(({ name, ready, version, lease }) => ({
      name,
      ready,
      kubelet: version,
      cordoned: said?.cordoned.has(name) ?? false,
      heldBy: lease === undefined ? [] : [lease],
    })),
    apiServers: controlPlanes.map(({ name }) => {
      const look = reached(looks, name);
      const version = look?.api?.version;
      const behind = Object.fromEntries(look?.balancer ?? []);
      return { host: name, ready: look?.api?.ready ?? false, ...(version !== undefined && { version }), behind };
    }),
    images: Object.fromEntries([...(said?.images ?? [])].map(([host, images]) => [host, { ...images }])),
    ...etcdPart(sight),
    ...dataPlanePart(sight),
    vip: {
      address: hosts[0]?.vars.cluster.endpoint.vip ?? '',
      holders: hosts.filter(({ name }) => reached(looks, name)?.holdsVip).map(({ name }) => name),
    },
    ...(backup && { backup: { file: backup.file, at: backup.at.toISOString(), bytes: backup.bytes } }),
    unfinished: hosts.flatMap(({ name }) =>
      (reached(looks, name)?.unfinished ?? []).map((work) => ({ host: name, work })),
    ),
    ...(drift && { drift: { changes: drift.changes, hosts: [...drift.hosts], failed: [...drift.failed] } }),
  };
}

/** As with every playbook: 4 a host was unreachable, 2 something is wrong; 5 warnings alone; 0 nothing but notes. */
function exitCodeOf(findings: readonly Finding[]): number {
  if (findings.some(({ area }) => area === 'host')) return 4;
  if (findings.some(({ severity }) => severity === 'error')) return 2;
  return findings.some(({ severity }) => severity === 'warning') ? 5 : 0;
}

function hostRow(sight: ClusterSnapshot, name: string): Status['hosts'][number] {
  const look = reached(sight.looks, name);
  const certificate = firstCertificate(sight, name);
  return {
    name,
    reached: look !== undefined,
    ...(look?.version !== undefined && { kubelet: look.version }),
    ...(look?.clockMs !== undefined && { clockMs: look.clockMs }),
    ...(look?.endpointMs !== undefined && { endpointMs: look.endpointMs }),
    ...(certificate !== undefined && { certificate }),
  };
}

function dataPlanePart({ dataPlane }: ClusterSnapshot): Pick<Status, 'dataPlane'> {
  if (dataPlane === undefined || 'error' in dataPlane) return {};
  const { problems, verified, skipped } = dataPlane.said;
  return {
    dataPlane: { problems: problems.map(({ message }) => message), verified: [...verified], skipped: [...skipped] },
  };
}

function etcdPart({ etcd, hosts }: ClusterSnapshot): Pick<Status, 'etcd'> {
  if (etcd === undefined || 'error' in etcd) return {};
  const { said } = etcd;
  const leader = findLeader(said);
  return {
    etcd: {
      topology: hosts[0]?.vars.cluster.etcd ?? 'stacked',
      ...(leader !== undefined && { leader }),
      members: said.members.map(({ id, name, healthy, learner }) => {
        const status = said.statuses.find((each) => each.id === id);
        const own = status && {
          version: status.version,
          bytes: status.size,
          bytesInUse: status.inUse,
          lag: raftLag(said, status),
        };
        return { name, healthy, voter: !learner, ...own };
      }),
      alarms: [...said.alarms],
    },
  };
}
