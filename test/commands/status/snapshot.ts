import { expect } from 'vitest';
import { type Status, statusSchema } from '../../../cluster/core/status.ts';
import { releaseFindings } from '../../../cluster/features/release-notes.ts';
import { buildStatus } from '../../../commands/status/index.ts';
import type { ApiState, ClusterSnapshot, ProbedHost, ProbeOutcome } from '../../../commands/status/snapshot.ts';
import type { EtcdState } from '../../../kube/etcd/state.ts';
import { KonvergeError } from '../../../lib/core/errors.ts';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { loadFixture } from '../../support/inventory.ts';

export const at = new Date('2026-12-19T12:00:00Z');
export const inDays = (days: number): Date => new Date(at.getTime() + days * 86_400_000 + 1000);
export const controlPlanes = ['mn01', 'mn02', 'mn03'];

const healthyHost = (name: string): ProbedHost => ({
  faults: [],
  disks: [],
  hasJoined: true,
  kubelet: 'active',
  version: '1.29.6',
  clockMs: 0.2,
  synchronized: true,
  holdsVip: name === 'mn01',
  endpointMs: 12,
  api: controlPlanes.includes(name) ? { ready: true, version: '1.29.6' } : undefined,
  balancer: new Map(controlPlanes.includes(name) ? controlPlanes.map((backend) => [backend, 'UP']) : []),
  etcd: controlPlanes.includes(name) ? { hasLeader: true, bytes: 1e7, quota: 2 ** 31 } : undefined,
  unfinished: [],
  backup: controlPlanes.includes(name) ? inDays(-1) : undefined,
  backupFailed: false,
  renewal: controlPlanes.includes(name) ? { active: true, failed: false } : undefined,
  certificates: [{ path: 'pki/apiserver.crt', until: inDays(300) }],
});

export interface SnapshotOverrides extends Partial<Omit<ClusterSnapshot, 'statuses' | 'hosts' | 'cluster'>> {
  /** Overrides by host. An error makes the host unreachable. */
  readonly hosts?: Readonly<Record<string, Partial<ProbedHost> | KonvergeError>>;
  readonly cluster?: Partial<ApiState> | undefined;
  /** Overrides by Node. Undefined removes the Node. */
  readonly nodes?: Readonly<Record<string, Partial<ApiState['nodes'][number]> | undefined>>;
  /** Overrides by etcd member number. */
  readonly members?: Readonly<Record<number, { readonly healthy?: boolean; readonly raftIndex?: number }>>;
  readonly alarms?: EtcdState['alarms'];
  /** Further vars, as for `-e`. */
  readonly vars?: readonly string[];
  /** Keeps the notes about the old versions of the fixture, which every status would have. */
  readonly withReleaseNotes?: boolean;
}

/** Builds the status of a healthy cluster with these overrides. */
export async function statusWith({
  vars = [],
  nodes,
  members,
  alarms = [],
  withReleaseNotes = false,
  ...overrides
}: SnapshotOverrides = {}): Promise<Status> {
  const extraVars = await parseOverrides(vars);
  const { hosts } = await loadFixture({ overrides: extraVars });
  const statuses = hosts.map(({ name }): readonly [string, ProbeOutcome<ProbedHost>] => {
    const override = overrides.hosts?.[name];
    return [
      name,
      override instanceof KonvergeError ? { error: override } : { value: { ...healthyHost(name), ...override } },
    ];
  });
  const isApiDown = 'cluster' in overrides && overrides.cluster === undefined;
  const status = buildStatus({
    at,
    etcd: { value: { ...buildEtcdState(hosts, members), alarms } },
    known: new Set(hosts.map(({ name }) => name)),
    backup: { file: '/b/kubernetes-x.tgz', at: inDays(-1), bytes: 1e6 },
    drift: undefined,
    etcdHosts: controlPlanes,
    comparison: { verdict: 'agreed', members: [] },
    ...overrides,
    hosts,
    statuses: new Map(statuses),
    cluster: isApiDown ? undefined : { value: { ...buildApiState(hosts, nodes), ...overrides.cluster } },
  });
  expect(statusSchema.parse(status)).toEqual(status);
  const omitted = withReleaseNotes ? [] : releaseFindings(hosts, overrides.at ?? at).map(({ message }) => message);
  return { ...status, findings: status.findings.filter(({ message }) => !omitted.includes(message)) };
}

function buildApiState(hosts: ClusterSnapshot['hosts'], overrides: SnapshotOverrides['nodes'] = {}): ApiState {
  const registered = hosts.filter(({ name }) => !(name in overrides) || overrides[name] !== undefined);
  const nodes = registered.map(({ name, address }) => {
    const isControlPlane = controlPlanes.includes(name);
    return {
      name,
      ready: true,
      internalIP: address,
      version: '1.29.6',
      controlPlane: isControlPlane,
      networkUnavailable: false,
      lease: undefined,
      ...overrides[name],
    };
  });
  const dns = ['mn01', 'mn02'].map((node) => ({
    name: `coredns-${node}`,
    node,
    phase: 'Running',
    ready: true,
    restarts: 0,
    image: 'coredns:1.11.1',
  }));
  return { nodes, pods: dns, now: at, cordoned: new Set(), images: new Map(), pending: [], pressure: [] };
}

function buildEtcdState(hosts: ClusterSnapshot['hosts'], overrides: SnapshotOverrides['members'] = {}): EtcdState {
  const members = hosts.filter(({ name }) => controlPlanes.includes(name));
  return {
    members: members.map(({ name, address }, i) => ({
      id: `${i + 1}`,
      name,
      peerUrls: [`https://${address}:2380`],
      clientUrls: [`https://${address}:2379`],
      learner: false,
      healthy: true,
      ...overrides[i + 1],
    })),
    statuses: members.map((_, i) => ({
      id: `${i + 1}`,
      version: '3.5.12',
      size: 1e7,
      inUse: 9e6,
      raftIndex: 100,
      revision: 90,
      leader: '2',
      ...overrides[i + 1],
    })),
    alarms: [],
  };
}
