import { pluginName } from '../../lib/compat/calico-enabled.ts';
import {
  asKonvergeError,
  type Drift,
  type Eyes,
  type HostView,
  hostSet,
  type KonvergeError,
  type Probe,
} from '../../lib/index.ts';
import { type ApiServer, clientEtcdctl, type EtcdView, etcdView, podEtcdctl } from '../../lib/kubernetes/index.ts';
import {
  type ClusterState,
  checkDataPlane,
  clusterState,
  type DataPlaneReport,
  type Expiry,
  expiries,
} from '../../roles/verify/index.ts';
import { externalEtcd, isNode } from '../etcd.ts';
import type { ClusterVars } from '../schema.ts';
import { type ApiLook, apiLook } from './api-look.ts';
import { type Backup, newestBackup } from './backups.ts';
import { type HostLook, hostLook } from './host-look.ts';

export type ClusterHost = HostView<ClusterVars>;

/** An answer, or why there is none. */
export type Asked<T> = { readonly said: T } | { readonly error: KonvergeError };

export type ClusterAnswer = ClusterState & ApiLook;

/** All that was seen, nothing judged yet. */
export interface Sight {
  readonly at: Date;
  readonly hosts: readonly ClusterHost[];
  /** names of all hosts that the cluster is to have, selected or not */
  readonly known: ReadonlySet<string>;
  readonly looks: ReadonlyMap<string, Asked<HostLook & { readonly certificates: readonly Expiry[] }>>;
  /** undefined = no API server is ready */
  readonly cluster: Asked<ClusterAnswer> | undefined;
  /** undefined = there was nobody to ask it through */
  readonly etcd: Asked<EtcdView> | undefined;
  /** undefined = no API server is ready */
  readonly dataPlane?: Asked<DataPlaneReport> | undefined;
  readonly backup: Backup | undefined;
  readonly drift: Drift | undefined;
}

/** Looks at every host at once, then at the cluster through the first API server that is ready. Never rejects for a host. */
export async function lookAround(eyes: Eyes<ClusterVars>, drift: boolean): Promise<Sight> {
  const { hosts } = eyes;
  const drifted = drift ? eyes.check('site.ts') : undefined;
  const looks = new Map(
    await Promise.all(hosts.map(async (host) => [host.name, await asked(lookAt(eyes, host))] as const)),
  );
  const speakers = hosts.filter(({ name, groups }) => groups.includes('controlPlane') && reached(looks, name));
  const speaker = speakers.find(({ name }) => reached(looks, name)?.api?.ready);
  return {
    at: new Date(),
    hosts,
    known: new Set(eyes.inventory.map(({ name }) => name)),
    looks,
    cluster: speaker && (await asked(lookAtCluster(eyes, speaker))),
    etcd: await lookAtEtcd(eyes, speaker, speakers),
    dataPlane: speaker && (await asked(testDataPlane(eyes, speaker, looks))),
    backup: newestBackup(eyes.folder, hosts[0]?.vars.backup.directory ?? '', hosts[0]?.vars.cluster.name ?? ''),
    drift: await drifted,
  };
}

export const reached = (looks: Sight['looks'], name: string) => {
  const look = looks.get(name);
  return look !== undefined && 'said' in look ? look.said : undefined;
};

const day = 86_400_000;

/** The first certificate of a host to expire, with its whole days. */
export function firstCertificate({ looks, at }: Pick<Sight, 'looks' | 'at'>, name: string) {
  const [first] = (reached(looks, name)?.certificates ?? []).toSorted((a, b) => a.until.getTime() - b.until.getTime());
  return first && { path: first.path, days: Math.floor((first.until.getTime() - at.getTime()) / day) };
}

const asked = <T>(answer: Promise<T>): Promise<Asked<T>> =>
  answer.then(
    (said) => ({ said }),
    (thrown: unknown) => ({ error: asKonvergeError(thrown) }),
  );

const serverOf = ({ address, vars }: ClusterHost): ApiServer => ({ address, port: vars.cluster.apiPort });

async function lookAt(eyes: Eyes<ClusterVars>, host: ClusterHost) {
  const { vip, port, name = vip } = host.vars.cluster.endpoint;
  const isControlPlane = host.groups.includes('controlPlane');
  const question = {
    vip,
    endpoint: `https://${isNode(host) ? name : vip}:${port}`,
    api: isControlPlane ? `https://${host.address}:${host.vars.cluster.apiPort}` : undefined,
    livenessPort: host.vars.haproxy.livenessPort,
  };
  const [look, certificates] = await Promise.all([
    eyes.read(host.name, hostLook(question)),
    eyes.read(host.name, expiries),
  ]);
  return { ...look, certificates };
}

async function lookAtCluster(eyes: Eyes<ClusterVars>, speaker: ClusterHost) {
  const [state, more] = await Promise.all([
    eyes.read(speaker.name, clusterState(serverOf(speaker))),
    eyes.read(speaker.name, apiLook(serverOf(speaker))),
  ]);
  return { ...state, ...more };
}

/** A failure is tested again: a pod that ends during the test is no fault of the network. */
async function testDataPlane(eyes: Eyes<ClusterVars>, speaker: ClusterHost, looks: Sight['looks']) {
  const access = {
    controlPlane: speaker.name,
    api: serverOf(speaker),
    nodes: eyes.hosts.filter((host) => isNode(host) && reached(looks, host.name)).map(({ name }) => name),
    read: <T>(host: string, probe: Probe<T>) => eyes.read(host, probe),
  };
  const settings = { dataPlane: speaker.vars.verify.dataPlane, network: pluginName(speaker.vars) !== 'none' };
  const first = await checkDataPlane(access, settings);
  return first.problems.length === 0 ? first : checkDataPlane(access, settings);
}

/** An external etcd is asked without any API server. */
async function lookAtEtcd(
  eyes: Eyes<ClusterVars>,
  speaker: ClusterHost | undefined,
  [anybody]: readonly ClusterHost[],
): Promise<Asked<EtcdView> | undefined> {
  const members = hostSet(eyes.inventory.filter(({ groups }) => groups.includes('etcd')));
  const external = anybody && externalEtcd(anybody.vars, members);
  if (external !== undefined) return anybody && asked(eyes.read(anybody.name, etcdView(clientEtcdctl(external))));
  if (speaker === undefined) return undefined;
  const { name } = speaker;
  return asked(eyes.read(name, etcdView(podEtcdctl({ name, ...serverOf(speaker) }))));
}
