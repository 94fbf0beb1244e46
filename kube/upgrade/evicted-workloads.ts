// A run answers for the workloads that were healthy on a Node when it drained that Node, in every namespace. It reads
// the pods of each drained Node once, and otherwise only the counts of the controllers.

import { type HostHandle, type Probe, type RoleContext, sh } from '../../lib/index.ts';
import { abbreviateNames, groupBy, type HostFinding, pollUntil, refusedForFindings } from '../../lib/internal.ts';
import { explanationProbe } from '../api/explain.ts';
import { type ApiServer, apiProbe } from '../api/kubectl.ts';
import { conditionField, kindRows, parseRows } from '../api/listing.ts';
import { type ControlPlaneAccess, hostApiServer, requireControlPlane } from '../control-plane/nodes.ts';
import { parseCordon, printCordon } from '../drain/cordon.ts';
import { settledMs } from './unhealthy-pods.ts';

interface Replicas {
  readonly ready: number;
  readonly desired: number;
}

interface Controllers {
  /** By `NAMESPACE/KIND/NAME`. */
  readonly replicas: ReadonlyMap<string, Replicas>;
  readonly unreadyNodes: ReadonlySet<string>;
}

interface DrainedNode {
  /** The controller of each pod that was healthy before the drain. */
  readonly owners: readonly string[];
  /** Somebody else has cordoned it, so its pods cannot return to it. */
  readonly staysCordoned: boolean;
}

interface Evictions {
  /** The state before the first drain. */
  readonly before: Controllers;
  readonly nodes: Map<string, DrainedNode>;
}

/** All roles of a run share its `failedHosts`, which therefore identifies it. */
const evictionsByRun = new WeakMap<RoleContext['failedHosts'], Evictions>();

const controllerKinds = ['ReplicaSet', 'StatefulSet', 'DaemonSet'];
const controllerFields = [
  '{.metadata.namespace}/{.kind}/{.metadata.name}',
  '{.status.readyReplicas}{.status.numberReady}',
  '{.spec.replicas}{.status.desiredNumberScheduled}',
];
const controllerRows = [
  kindRows('Node', ['{.metadata.name}', conditionField('Ready')]),
  ...controllerKinds.map((kind) => kindRows(kind, controllerFields)),
].join('');

export function controllersProbe(api: ApiServer): Probe<Controllers> {
  const script = sh`k get nodes,replicasets,statefulsets,daemonsets --all-namespaces -o ${`jsonpath=${controllerRows}`}`;
  return apiProbe('controllers', api, script, parseControllers);
}

function parseControllers(text: string): Controllers {
  const getRows = parseRows(Buffer.from(text));
  const controllers = controllerKinds.flatMap(getRows);
  return {
    replicas: new Map(
      controllers.map(([id = '', ready, desired]) => [id, { ready: Number(ready), desired: Number(desired) }]),
    ),
    unreadyNodes: new Set(getRows('Node').flatMap(([name = '', ready]) => (ready === 'True' ? [] : [name]))),
  };
}

const podRows = kindRows('Pod', [
  '{.metadata.namespace}/{.metadata.ownerReferences[0].kind}/{.metadata.ownerReferences[0].name}',
  conditionField('Ready'),
  '{.status.conditions[?(@.type=="Ready")].lastTransitionTime}',
]);

export function healthyOwnersProbe(node: string, api: ApiServer): Probe<DrainedNode> {
  const script = sh`cordon=$(${printCordon(node)}) || exit 1
printf '%s\n' "$cordon"
date -u '+Time|%FT%TZ'
k get pods --all-namespaces --field-selector spec.nodeName=${node} -o ${`jsonpath=${podRows}`}`;
  return apiProbe('healthy-owners', api, script, (text) => {
    const { unschedulable, lease } = parseCordon(text.split('\n', 1).join(''));
    const getRows = parseRows(Buffer.from(text));
    const now = Date.parse(getRows('Time')[0]?.[0] ?? '');
    const owners = getRows('Pod').flatMap(([owner = '', ready, since = '']) =>
      ready === 'True' && now - Date.parse(since) > settledMs ? [owner] : [],
    );
    return { owners, staysCordoned: unschedulable && lease === undefined };
  });
}

/** Call this before the host's Node is drained through the control-plane node `via`. It is safe to repeat. */
export async function recordEvictions(
  { host, check, failedHosts }: RoleContext,
  via: HostHandle,
  access: ControlPlaneAccess,
): Promise<void> {
  if (check) return;
  const api = hostApiServer(via.host, access);
  const node = await via.read(healthyOwnersProbe(host.name, api));
  if (node.owners.length === 0) return;
  const before = evictionsByRun.get(failedHosts)?.before ?? (await via.read(controllersProbe(api)));
  // Another host of the batch may have been faster.
  const evictions = evictionsByRun.get(failedHosts) ?? { before, nodes: new Map<string, DrainedNode>() };
  evictionsByRun.set(failedHosts, evictions);
  if (!evictions.nodes.has(host.name)) evictions.nodes.set(host.name, node);
}

interface Regression extends Replicas {
  readonly id: string;
  readonly readyBefore: number;
  readonly nodes: readonly string[];
}

function findRegressions({ before, nodes }: Evictions, after: Controllers): readonly Regression[] {
  // Each Node that has failed meanwhile, without being drained, may have taken one pod of a controller with it.
  const lost = [...after.unreadyNodes].filter((name) => !before.unreadyNodes.has(name) && !nodes.has(name)).length;
  const pods = [...nodes].flatMap(([node, { owners, staysCordoned }]) =>
    owners.map((id) => ({ id, node, staysCordoned })),
  );
  return [...groupBy(pods, ({ id }) => id)].flatMap(([id, own]) => {
    const excused = lost + own.filter(({ staysCordoned }) => staysCordoned).length;
    const readyBefore = before.replicas.get(id)?.ready ?? 0;
    const now = after.replicas.get(id);
    if (now === undefined || now.ready + excused >= Math.min(readyBefore, now.desired)) return [];
    return [{ id, ...now, readyBefore, nodes: [...new Set(own.map(({ node }) => node))] }];
  });
}

/**
 * Waits until each recorded workload has as many Ready pods as before the first drain. Without a drain, it reads nothing.
 * @throws Refused with a finding for each workload that has fewer after `seconds`
 */
export async function verifyEvictedWorkloads(
  context: RoleContext,
  access: ControlPlaneAccess,
  seconds: number,
): Promise<void> {
  const evictions = evictionsByRun.get(context.failedHosts);
  if (evictions === undefined) return;
  const via = await requireControlPlane(context, access, 'check the control plane with npx konverge status');
  const api = hostApiServer(via.host, access);
  const observe = async (): Promise<readonly Regression[]> => {
    // An empty ensure lets an interrupted run stop here.
    await context.ensure();
    return findRegressions(evictions, await via.read(controllersProbe(api)));
  };
  const regressions = await pollUntil(observe, {
    isDone: (found) => found.length === 0,
    seconds: seconds * (context.host.timeoutMultiplier ?? 1),
    every: 3,
  });
  if (regressions.length === 0) return;
  throw refusedForFindings(await Promise.all(regressions.map((regression) => toFinding(via, api, regression))));
}

async function toFinding(
  via: HostHandle,
  api: ApiServer,
  { id, ready, readyBefore, nodes }: Regression,
): Promise<HostFinding> {
  const [namespace = '', kind, name = ''] = id.split('/');
  const [cause] = await via.read(explanationProbe(api, { namespace, names: [name] }));
  return {
    message: `${kind} ${namespace}/${name} has ${ready} Ready pods, but had ${readyBefore} before the drain of ${abbreviateNames(nodes)}${cause === undefined ? '' : `: ${cause}`}`,
    fix: `check its pods with \`kubectl -n ${namespace} describe pods\`; if they are only slow to start, raise verify.seconds`,
  };
}
