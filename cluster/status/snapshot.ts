import { pluginName } from '../../lib/compat/calico-enabled.ts';
import {
  asKonvergeError,
  type Drift,
  type HostView,
  hostSet,
  type KonvergeError,
  type Probe,
  type ReadContext,
} from '../../lib/index.ts';
import {
  type ApiServer,
  defineExternalEtcdctl,
  defineStackedEtcdctl,
  type EtcdState,
  etcdStateProbe,
} from '../../lib/kubernetes/internal.ts';
import { certificateExpiryProbe, type Expiry } from '../../roles/verify/certificates.ts';
import { type ClusterState, clusterStateProbe } from '../../roles/verify/cluster-state.ts';
import { checkDataPlane } from '../../roles/verify/data-plane/check.ts';
import type { DataPlaneReport } from '../../roles/verify/data-plane/diagnose.ts';
import type { ClusterVars } from '../schema/index.ts';
import { externalEtcd, isNode } from '../topology.ts';
import { type ApiDetails, apiDetailsProbe } from './api-probe.ts';
import { type Backup, newestBackup } from './backups.ts';
import { type HostStatus, hostStatusProbe } from './host-probe.ts';

export type ClusterHost = HostView<ClusterVars>;

/** An answer, or why there is none. */
export type ProbeOutcome<T> = { readonly said: T } | { readonly error: KonvergeError };

export type ApiState = ClusterState & ApiDetails;

/** All that was seen, nothing judged yet. */
export interface ClusterSnapshot {
  readonly at: Date;
  readonly hosts: readonly ClusterHost[];
  /** names of all hosts that the cluster is to have, selected or not */
  readonly known: ReadonlySet<string>;
  readonly looks: ReadonlyMap<string, ProbeOutcome<HostStatus & { readonly certificates: readonly Expiry[] }>>;
  /** undefined = no API server is ready */
  readonly cluster: ProbeOutcome<ApiState> | undefined;
  /** undefined = there was nobody to ask it through */
  readonly etcd: ProbeOutcome<EtcdState> | undefined;
  /** undefined = no API server is ready */
  readonly dataPlane?: ProbeOutcome<DataPlaneReport> | undefined;
  readonly backup: Backup | undefined;
  readonly drift: Drift | undefined;
}

/** Looks at every host at once, then at the cluster through the first API server that is ready. Never rejects for a host. */
export async function takeSnapshot(eyes: ReadContext<ClusterVars>, drift: boolean): Promise<ClusterSnapshot> {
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

export const reached = (looks: ClusterSnapshot['looks'], name: string) => {
  const look = looks.get(name);
  return look !== undefined && 'said' in look ? look.said : undefined;
};

const day = 86_400_000;

/** The first certificate of a host to expire, with its whole days. */
export function firstCertificate({ looks, at }: Pick<ClusterSnapshot, 'looks' | 'at'>, name: string) {
  const [first] = (reached(looks, name)?.certificates ?? []).toSorted((a, b) => a.until.getTime() - b.until.getTime());
  return first && { path: first.path, days: Math.floor((first.until.getTime() - at.getTime()) / day) };
}

const asked = <T>(answer: Promise<T>): Promise<ProbeOutcome<T>> =>
  answer.then(
    (said) => ({ said }),
    (thrown: unknown) => ({ error: asKonvergeError(thrown) }),
  );

const serverOf = ({ address, vars }: ClusterHost): ApiServer => ({ address, port: vars.cluster.apiPort });

async function lookAt(eyes: ReadContext<ClusterVars>, host: ClusterHost) {
  const { vip, port, name = vip } = host.vars.cluster.endpoint;
  const isControlPlane = host.groups.includes('controlPlane');
  const question = {
    vip,
    endpoint: `https://${isNode(host) ? name : vip}:${port}`,
    api: isControlPlane ? `https://${host.address}:${host.vars.cluster.apiPort}` : undefined,
    livenessPort: host.vars.haproxy.livenessPort,
  };
  const [look, certificates] = await Promise.all([
    eyes.read(host.name, hostStatusProbe(question)),
    eyes.read(host.name, certificateExpiryProbe),
  ]);
  return { ...look, certificates };
}

async function lookAtCluster(eyes: ReadContext<ClusterVars>, speaker: ClusterHost) {
  const [state, more] = await Promise.all([
    eyes.read(speaker.name, clusterStateProbe(serverOf(speaker))),
    eyes.read(speaker.name, apiDetailsProbe(serverOf(speaker))),
  ]);
  return { ...state, ...more };
}

/** A failure is tested again: a pod that ends during the test is no fault of the network. */
async function testDataPlane(eyes: ReadContext<ClusterVars>, speaker: ClusterHost, looks: ClusterSnapshot['looks']) {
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
  eyes: ReadContext<ClusterVars>,
  speaker: ClusterHost | undefined,
  [anybody]: readonly ClusterHost[],
): Promise<ProbeOutcome<EtcdState> | undefined> {
  const members = hostSet(eyes.inventory.filter(({ groups }) => groups.includes('etcd')));
  const external = anybody && externalEtcd(anybody.vars, members);
  if (external !== undefined)
    return anybody && asked(eyes.read(anybody.name, etcdStateProbe(defineExternalEtcdctl(external))));
  if (speaker === undefined) return undefined;
  const { name } = speaker;
  return asked(eyes.read(name, etcdStateProbe(defineStackedEtcdctl({ name, ...serverOf(speaker) }))));
}
