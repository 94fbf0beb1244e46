import { hasNetworkPlugin } from '../../cluster/core/settings.ts';
import type { Finding } from '../../cluster/core/status.ts';
import {
  type ClusterHost,
  externalEtcd,
  getApiServer,
  isControlPlane,
  isEtcdMember,
  isNode,
  usesDualStack,
  usesExternalEtcd,
} from '../../cluster/core/topology.ts';
import { type AddonState, probeAddons } from '../../cluster/features/addons/status.ts';
import { getBalancer } from '../../cluster/features/endpoint/modes.ts';
import { getEndpoint } from '../../cluster/features/endpoint/schema.ts';
import { observeEtcd } from '../../cluster/features/etcd.ts';
import { type EncryptionSnapshot, probeEncryption } from '../../cluster/features/security/status.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import { findBrokenWebhooks, readWebhookServices, unavailableApisProbe } from '../../kube/api/extensions.ts';
import { type ApiServer, apiProbe } from '../../kube/api/kubectl.ts';
import { printNodes } from '../../kube/api/nodes.ts';
import { type NodePki, pkiProbe } from '../../kube/certificates/pki.ts';
import { type TimerObstacle, timerObstaclesProbe } from '../../kube/certificates/timer-obstacle.ts';
import { controlPlaneComponents } from '../../kube/control-plane/static-pod.ts';
import {
  type HostObservation,
  hostObservationProbe,
  type ObservationOptions,
  type Program,
} from '../../kube/diagnosis/observe-host.ts';
import type { EtcdComparison } from '../../kube/etcd/comparison.ts';
import { databaseProbe } from '../../kube/etcd/database.ts';
import { defineExternalEtcdctl, defineStackedEtcdctl } from '../../kube/etcd/etcdctl.ts';
import { type EtcdState, etcdStateProbe } from '../../kube/etcd/state.ts';
import { ifReachable } from '../../kube/query-hosts.ts';
import { readProjectSettings } from '../../lib/cli/project-settings.ts';
import {
  asKonvergeError,
  type Diagnostic,
  type Drift,
  hostSet,
  type KonvergeError,
  type Probe,
  type ReadContext,
  sh,
} from '../../lib/index.ts';
import {
  type ClusterState,
  certificateExpiryProbe,
  checkDataPlane,
  clusterStateProbe,
  type DataPlaneReport,
  type Expiry,
  firstToExpire,
} from '../../roles/verify/internal.ts';
import { type Backup, findNewestBackup } from './backups.ts';
import { type HostStatus, hostStatusProbe } from './host-probe.ts';
import { checkNodes } from './node-checks.ts';
import { type Pressure, pressureProbe, type Reasons, readReasons } from './reasons.ts';
import { withRunningDefaults } from './running-defaults.ts';

/** The result of a probe, or its error. */
export type ProbeOutcome<T> = { readonly value: T } | { readonly error: KonvergeError };

export type ApiState = ClusterState & ApiDetails & { readonly pressure: readonly Pressure[] };

export type ProbedHost = HostStatus &
  HostObservation & {
    readonly certificates: readonly Expiry[];
    readonly pki?: NodePki | undefined;
    readonly timerObstacles?: readonly TimerObstacle[] | undefined;
    /** Whether the etcd member has a database that `backup` may save. It is read only if etcd has a fault. */
    readonly hasDatabase?: boolean;
  };

/** The raw results of all probes. */
export interface ClusterSnapshot {
  readonly at: Date;
  readonly hosts: readonly ClusterHost[];
  /** The names of all hosts in the inventory, including those outside `--limit`. */
  readonly known: ReadonlySet<string>;
  readonly statuses: ReadonlyMap<string, ProbeOutcome<ProbedHost>>;
  /** The hosts of all etcd members, including those outside `--limit`. */
  readonly etcdHosts: readonly string[];
  readonly comparison: EtcdComparison;
  /** Undefined if the API could not be queried. */
  readonly reasons?: Reasons | undefined;
  /** Undefined if no API server is ready. */
  readonly cluster: ProbeOutcome<ApiState> | undefined;
  /** Undefined if no control-plane node can query etcd. */
  readonly etcd: ProbeOutcome<EtcdState> | undefined;
  /** Undefined if no API server is ready. */
  readonly dataPlane?: ProbeOutcome<DataPlaneReport> | undefined;
  /** Undefined if no API server is ready. */
  readonly addons?: ProbeOutcome<readonly AddonState[]> | undefined;
  /** The broken webhooks and APIServices. Undefined if no API server is ready. */
  readonly extensions?: ProbeOutcome<readonly Diagnostic[]> | undefined;
  readonly encryption?: ProbeOutcome<EncryptionSnapshot> | undefined;
  readonly nodeChecks?: ProbeOutcome<readonly Finding[]> | undefined;
  readonly backup: Backup | undefined;
  readonly drift: Drift | undefined;
  /** The note ids that the project accepts. */
  readonly acceptedNotes?: readonly string[];
}

/**
 * Probes all hosts concurrently, then the cluster through the first ready API server whose etcd member has not diverged.
 * Host errors are recorded, not thrown.
 */
export async function takeSnapshot(given: ReadContext<ClusterVars>, drift: boolean): Promise<ClusterSnapshot> {
  const pendingDrift = drift ? given.check('site.ts') : undefined;
  // Together, so that the waits for an unreachable host and a silent API server do not add up.
  const [context, outcomes, comparison] = await Promise.all([
    withRunningDefaults(given),
    Promise.all(given.hosts.map(async (host) => [host.name, await toOutcome(probeHost(given, host))] as const)),
    observeEtcd(given.inventory, async (name, probe) =>
      given.hosts.some((host) => host.name === name) ? ifReachable(() => given.read(name, probe)) : undefined,
    ),
  ]);
  const { hosts } = context;
  const statuses = new Map(outcomes);
  const odd = comparison.members.filter(({ standing }) => standing === 'odd').map(({ name }) => name);
  const reachable = hosts.filter((host) => isControlPlane(host) && getHostStatus({ statuses }, host.name));
  const isReady = (name: string): boolean =>
    getHostStatus({ statuses }, name)?.api?.ready === true && !odd.includes(name);
  const controlPlane = reachable.find(({ name }) => isReady(name));
  const at = new Date();
  const reachableNodes = hosts.filter((host) => isNode(host) && getHostStatus({ statuses }, host.name));
  // Together, so that they share one list of the Nodes and pods.
  const [cluster, dataPlane, etcd, nodeChecks] = await Promise.all([
    controlPlane && toOutcome(probeApi(context, controlPlane)),
    controlPlane && toOutcome(testDataPlane(context, controlPlane, statuses)),
    probeEtcd(context, controlPlane, reachable),
    toOutcome(checkNodes(context, reachableNodes, controlPlane)),
  ]);
  const state = getResult(cluster);
  return {
    at,
    hosts,
    known: new Set(context.inventory.map(({ name }) => name)),
    statuses,
    cluster,
    nodeChecks,
    extensions: controlPlane && (await toOutcome(probeExtensions(context, controlPlane))),
    etcd,
    etcdHosts: context.inventory.filter(isEtcdMember).map(({ name }) => name),
    comparison,
    reasons:
      controlPlane &&
      state &&
      (await readReasons(
        context,
        controlPlane,
        state,
        (name) => getHostStatus({ statuses }, name)?.faults.length === 0,
      )),
    dataPlane,
    addons: controlPlane && (await toOutcome(probeAddons(context, controlPlane))),
    encryption: await toOutcome(probeEncryption(context, reachable, isReady)),
    backup: await findNewestBackup(context, controlPlane, reachable),
    drift: await pendingDrift,
    acceptedNotes: readProjectSettings(context.folder).settings.accepted,
  };
}

/** Returns the probed state of a host, or undefined if the host was unreachable. */
export const getHostStatus = ({ statuses }: Pick<ClusterSnapshot, 'statuses'>, name: string) =>
  getResult(statuses.get(name));

export const listVipHolders = (snapshot: ClusterSnapshot): string[] =>
  snapshot.hosts.map(({ name }) => name).filter((name) => getHostStatus(snapshot, name)?.holdsVip);

/** Returns the certificate on a host that expires first, with its remaining whole days. */
export function findFirstExpiry(snapshot: ClusterSnapshot, name: string) {
  const first = firstToExpire(getHostStatus(snapshot, name)?.certificates ?? [], snapshot.at);
  return first && { path: first.path, days: first.days };
}

const toOutcome = <T>(result: Promise<T>): Promise<ProbeOutcome<T>> =>
  result.then(
    (value) => ({ value }),
    (thrown: unknown) => ({ error: asKonvergeError(thrown) }),
  );

async function probeHost(context: ReadContext<ClusterVars>, host: ClusterHost): Promise<ProbedHost> {
  const { vip, port, host: name, balancerHost } = getEndpoint(host.vars.cluster);
  const target = isNode(host) ? name : balancerHost;
  const options = {
    vip,
    endpoint: target && `https://${target}:${port}`,
    api: isControlPlane(host) ? `https://${host.address}:${host.vars.cluster.apiPort}` : undefined,
    livenessPort: getBalancer(host) && host.vars.haproxy.livenessPort,
  };
  const [status, observation, certificates, pki, timerObstacles] = await Promise.all([
    context.read(host.name, hostStatusProbe(options)),
    context.read(host.name, hostObservationProbe(getObservationOptions(host))),
    context.read(host.name, certificateExpiryProbe),
    isNode(host)
      ? context.read(host.name, pkiProbe(isControlPlane(host) ? host.vars.cluster.etcd : 'worker'))
      : undefined,
    isControlPlane(host) && host.vars.certificates.schedule === undefined
      ? context.read(host.name, timerObstaclesProbe)
      : undefined,
  ]);
  const hasDatabase =
    observation.faults.some(({ program }) => program === 'etcd') &&
    (await context.read(host.name, databaseProbe(usesExternalEtcd(host)))) !== '';
  return { ...status, ...observation, certificates, pki, timerObstacles, hasDatabase };
}

const balancerPrograms = { 'virtual-ip': ['haproxy', 'keepalived'], 'node-local': ['konverge-haproxy'] } as const;

function getObservationOptions(host: ClusterHost): ObservationOptions {
  const balancer = getBalancer(host);
  const programs: Program[] = isNode(host) ? ['containerd', 'kubelet'] : [];
  if (isEtcdMember(host)) programs.push('etcd');
  if (isControlPlane(host)) programs.push(...controlPlaneComponents);
  if (balancer !== undefined) programs.push(...balancerPrograms[balancer]);
  return {
    programs,
    api: isControlPlane(host) ? getApiServer(host) : undefined,
    hasStackedEtcd: !usesExternalEtcd(host),
    etcdDataDir: isEtcdMember(host) ? host.vars.etcd.dataDir : undefined,
    livenessPort: balancer && host.vars.haproxy.livenessPort,
  };
}

async function probeApi(context: ReadContext<ClusterVars>, controlPlane: ClusterHost) {
  const [state, details, pressure] = await Promise.all([
    context.read(controlPlane.name, clusterStateProbe(getApiServer(controlPlane))),
    context.read(controlPlane.name, apiDetailsProbe(getApiServer(controlPlane))),
    context.read(controlPlane.name, pressureProbe(getApiServer(controlPlane))),
  ]);
  return { ...state, ...details, pressure };
}

async function probeExtensions(context: ReadContext<ClusterVars>, controlPlane: ClusterHost) {
  const read = <State>(probe: Probe<State>): Promise<State> => context.read(controlPlane.name, probe);
  const api = getApiServer(controlPlane);
  const [webhooks, apis] = await Promise.all([readWebhookServices(read, api), read(unavailableApisProbe(api))]);
  return [...findBrokenWebhooks(webhooks), ...apis];
}

/** Repeats a failed test once, because a pod that terminates during the test is not a network fault. */
async function testDataPlane(
  context: ReadContext<ClusterVars>,
  controlPlane: ClusterHost,
  statuses: ClusterSnapshot['statuses'],
) {
  const access = {
    controlPlane: controlPlane.name,
    api: getApiServer(controlPlane),
    nodes: context.hosts
      .filter((host) => isNode(host) && getHostStatus({ statuses }, host.name))
      .map(({ name }) => name),
    clusterSize: context.inventory.filter(isNode).length,
    read: <T>(host: string, probe: Probe<T>) => context.read(host, probe),
  };
  const settings = {
    dataPlane: controlPlane.vars.verify.dataPlane,
    network: hasNetworkPlugin(controlPlane),
    dualStack: usesDualStack(controlPlane),
  };
  const first = await checkDataPlane(access, settings);
  return first.problems.length === 0 ? first : checkDataPlane(access, settings);
}

/** Reads the etcd state. An external etcd can be queried without a ready API server. */
async function probeEtcd(
  context: ReadContext<ClusterVars>,
  controlPlane: ClusterHost | undefined,
  [client]: readonly ClusterHost[],
): Promise<ProbeOutcome<EtcdState> | undefined> {
  const members = hostSet(context.inventory.filter(({ groups }) => groups.includes('etcd')));
  const external = client && externalEtcd(client.vars, members);
  if (external !== undefined)
    return client && toOutcome(context.read(client.name, etcdStateProbe(defineExternalEtcdctl(external))));
  if (controlPlane === undefined) return undefined;
  return toOutcome(context.read(controlPlane.name, etcdStateProbe(defineStackedEtcdctl(getApiServer(controlPlane)))));
}

/** API state that `status` needs in addition to what role verify reads. */
interface ApiDetails {
  readonly cordoned: ReadonlySet<string>;
  /** The image of each static pod, by node and component. */
  readonly images: ReadonlyMap<string, Readonly<Record<string, string>>>;
  /** Certificate signing requests that are neither approved nor denied. */
  readonly pending: readonly { readonly name: string; readonly signer: string; readonly since: Date }[];
}

const template = (...fields: readonly string[]): string =>
  `jsonpath={range .items[*]}${fields.map((field) => `{${field}}`).join('|')}{"\\n"}{end}`;
const nodes = template('.metadata.name', '.spec.unschedulable');
const pods = template('.spec.nodeName', '.metadata.labels.component', '.spec.containers[0].image');
const requests = template(
  '.metadata.name',
  '.spec.signerName',
  '.metadata.creationTimestamp',
  '.status.conditions[*].type',
);

export function apiDetailsProbe(api: ApiServer): Probe<ApiDetails> {
  const script = sh`nodes=$(${printNodes({ flags: ['--field-selector', 'spec.unschedulable=true'], output: nodes })}) || exit 1
pods=$(k -n kube-system get pods -l tier=control-plane -o ${pods}) || exit 1
requests=$(k get certificatesigningrequests -o ${requests}) || exit 1
printf '%s\n' "$nodes" | sed 's/^/node|/'
printf '%s\n' "$pods" | sed 's/^/pod|/'
printf '%s\n' "$requests" | sed 's/^/request|/'`;
  return apiProbe('api-details', api, script, parseApiDetails);
}

function parseApiDetails(text: string): ApiDetails {
  const rows = text.split('\n').map((line) => line.split('|'));
  const rowsOfKind = (kind: string): readonly (readonly string[])[] =>
    rows.filter(([first, name]) => first === kind && name !== '').map((row) => row.slice(1));
  const images = new Map<string, Record<string, string>>();
  for (const [host = '', component = '', image = ''] of rowsOfKind('pod')) {
    images.set(host, { ...images.get(host), [component]: image });
  }
  return {
    cordoned: new Set(
      rowsOfKind('node').flatMap(([name = '', unschedulable]) => (unschedulable === 'true' ? [name] : [])),
    ),
    images,
    pending: rowsOfKind('request').flatMap(([name = '', signer = '', since = '', conditions]) =>
      conditions === '' ? [{ name, signer, since: new Date(since) }] : [],
    ),
  };
}

/** Returns the result of a probe, or undefined if it failed or did not run. */
export const getResult = <T>(outcome: ProbeOutcome<T> | undefined): T | undefined =>
  outcome !== undefined && 'value' in outcome ? outcome.value : undefined;
