import { expect } from 'vitest';
import type { HostStatus } from '../../../cluster/status/host-probe.ts';
import { type Status, statusSchema } from '../../../cluster/status/index.ts';
import type { ApiState, ClusterSnapshot, ProbeOutcome } from '../../../cluster/status/snapshot.ts';
import { buildStatus } from '../../../cluster/status/status.ts';
import { KonvergeError } from '../../../lib/core/errors.ts';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import type { EtcdState } from '../../../lib/kubernetes/internal.ts';
import { loadFixture } from '../../support/inventory.ts';

export const at = new Date('2026-12-19T12:00:00Z');
export const inDays = (days: number): Date => new Date(at.getTime() + days * 86_400_000 + 1000);
export const controlPlanes = ['mn01', 'mn02', 'mn03'];

const look = (name: string): HostStatus & { certificates: { path: string; until: Date }[] } => ({
  kubelet: 'active',
  version: '1.29.6',
  clockMs: 0.2,
  synchronised: true,
  holdsVip: name === 'mn01',
  endpointMs: 12,
  api: controlPlanes.includes(name) ? { ready: true, version: '1.29.6' } : undefined,
  balancer: new Map(controlPlanes.includes(name) ? controlPlanes.map((each) => [each, 'UP']) : []),
  etcd: controlPlanes.includes(name) ? { hasLeader: true, bytes: 1e7, quota: 2 ** 31 } : undefined,
  unfinished: [],
  backup: undefined,
  backupFailed: false,
  certificates: [{ path: 'pki/apiserver.crt', until: inDays(300) }],
});

type Look = ReturnType<typeof look>;

export interface SnapshotOverrides extends Partial<Omit<ClusterSnapshot, 'looks' | 'hosts' | 'cluster'>> {
  /** by host; an error: it does not answer */
  readonly hosts?: Readonly<Record<string, Partial<Look> | KonvergeError>>;
  readonly cluster?: Partial<ApiState> | undefined;
  /** by Node; undefined: there is none */
  readonly nodes?: Readonly<Record<string, Partial<ApiState['nodes'][number]> | undefined>>;
  /** of every member of etcd, by its number */
  readonly members?: Readonly<Record<number, { readonly healthy?: boolean; readonly raftIndex?: number }>>;
  readonly alarms?: EtcdState['alarms'];
  /** control planes make backups themselves */
  readonly schedule?: string;
}

/** A whole cluster, but for what is said to be otherwise. */
export async function statusWith({
  schedule,
  nodes,
  members,
  alarms = [],
  ...otherwise
}: SnapshotOverrides = {}): Promise<Status> {
  const overrides = await parseOverrides(schedule === undefined ? [] : [`backup.schedule=${schedule}`]);
  const { hosts } = await loadFixture({ overrides });
  const looks = hosts.map(({ name }): readonly [string, ProbeOutcome<Look>] => {
    const own = otherwise.hosts?.[name];
    return [name, own instanceof KonvergeError ? { error: own } : { said: { ...look(name), ...own } }];
  });
  const isSilent = 'cluster' in otherwise && otherwise.cluster === undefined;
  const status = buildStatus({
    at,
    etcd: { said: { ...view(hosts, members), alarms } },
    known: new Set(hosts.map(({ name }) => name)),
    backup: { file: '/b/kubernetes-x.tgz', at: inDays(-1), bytes: 1e6 },
    drift: undefined,
    ...otherwise,
    hosts,
    looks: new Map(looks),
    cluster: isSilent ? undefined : { said: { ...answer(hosts, nodes), ...otherwise.cluster } },
  });
  expect(statusSchema.parse(status)).toEqual(status);
  return status;
}

function answer(hosts: ClusterSnapshot['hosts'], otherwise: SnapshotOverrides['nodes'] = {}): ApiState {
  const there = hosts.filter(({ name }) => !(name in otherwise) || otherwise[name] !== undefined);
  const nodes = there.map(({ name, address }) => {
    const isControl = controlPlanes.includes(name);
    return {
      name,
      ready: true,
      internalIP: address,
      version: '1.29.6',
      controlPlane: isControl,
      networkUnavailable: false,
      lease: undefined,
      ...otherwise[name],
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
  return { nodes, pods: dns, now: at, cordoned: new Set(), images: new Map(), pending: [] };
}

function view(hosts: ClusterSnapshot['hosts'], otherwise: SnapshotOverrides['members'] = {}): EtcdState {
  const members = hosts.filter(({ name }) => controlPlanes.includes(name));
  return {
    members: members.map(({ name, address }, i) => ({
      id: `${i + 1}`,
      name,
      peerUrls: [`https://${address}:2380`],
      clientUrls: [`https://${address}:2379`],
      learner: false,
      healthy: true,
      ...otherwise[i + 1],
    })),
    statuses: members.map((_, i) => ({
      id: `${i + 1}`,
      version: '3.5.12',
      size: 1e7,
      inUse: 9e6,
      raftIndex: 100,
      revision: 90,
      leader: '2',
      ...otherwise[i + 1],
    })),
    alarms: [],
  };
}
