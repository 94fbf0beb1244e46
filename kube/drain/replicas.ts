// Counts the Ready pods of workloads, and compares them with the counts that drains have recorded.

import { z } from 'zod';
import { asKonvergeError, type HostHandle } from '../../lib/index.ts';
import { abbreviateNames, formatCount } from '../../lib/internal.ts';
import { explanationProbe } from '../api/explain.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { readsProbe } from '../api/request.ts';
import { type Controller, isBuiltIn, type PodSummary, parsePods, workloadName, workloadNameOf } from './pods.ts';
import type { DrainRecord } from './records.ts';
import { parseNode } from './state.ts';

/** Reads from the API server of a control-plane node. */
export interface ClusterReader {
  readonly read: HostHandle['read'];
  readonly api: ApiServer;
}

/** The current state of a workload. */
export interface Replicas {
  readonly workload: Controller;
  /** Empty for a DaemonSet, which may have thousands. */
  readonly pods: readonly PodSummary[];
  readonly ready: number;
  /** Ready for `minReadySeconds`. */
  readonly available: number;
  /** How many pods it can have now: 0 if it was deleted, and Infinity if its controller does not tell. */
  readonly desired: number;
}

const count = z.number().default(0);
const discoverySchema = z.object({
  resources: z.array(z.object({ name: z.string(), kind: z.string(), namespaced: z.boolean() })),
});
const scaleSchema = z.object({
  spec: z.object({ replicas: count }),
  status: z.object({ selector: z.string().default('') }),
});
const builtInSchema = z.object({
  spec: z.object({ minReadySeconds: count }),
  status: z.object({ availableReplicas: count, numberReady: count, desiredNumberScheduled: count }),
});

/** Returns the body of each path that exists. */
async function get({ read, api }: ClusterReader, wanted: readonly string[]): Promise<ReadonlyMap<string, unknown>> {
  const paths = [...new Set(wanted)];
  if (paths.length === 0) return new Map();
  return read(readsProbe('replicas', api, paths, (bodies) => new Map(paths.map((path, i) => [path, bodies[i]]))));
}

const groupPath = ({ apiVersion }: Controller): string => (apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`);

/** Returns the API path of a controller, or undefined if the API server does not know its kind. */
function findPath(workload: Controller, discovery: unknown): string | undefined {
  const resource = isBuiltIn(workload)
    ? { name: `${workload.kind.toLowerCase()}s`, namespaced: true }
    : discoverySchema
        .safeParse(discovery)
        .data?.resources.find(({ kind, name }) => kind === workload.kind && !name.includes('/'));
  if (resource === undefined) return undefined;
  const scope = resource.namespaced ? `/namespaces/${workload.namespace}` : '';
  return `${groupPath(workload)}${scope}/${resource.name}/${workload.name}`;
}

interface ControllerState extends Pick<Replicas, 'workload' | 'desired'> {
  readonly builtIn?: z.output<typeof builtInSchema> | undefined;
  /** Narrows the list of its namespace's pods. */
  readonly selector?: string | undefined;
}

/** The `scale` subresource has the number of replicas for any kind that supports it. */
async function readControllers(
  reader: ClusterReader,
  workloads: readonly Controller[],
): Promise<readonly ControllerState[]> {
  const groups = await get(reader, workloads.filter((workload) => !isBuiltIn(workload)).map(groupPath));
  const paths = workloads.map((workload) => findPath(workload, groups.get(groupPath(workload))));
  const objects = await get(
    reader,
    paths.flatMap((path) => (path === undefined ? [] : [path, `${path}/scale`])),
  );
  return workloads.map((workload, i) => {
    const path = paths[i];
    const object = objects.get(path ?? '');
    const scale = scaleSchema.safeParse(objects.get(`${path}/scale`)).data;
    const isDeleted = path !== undefined && object === undefined;
    const desired = isDeleted ? 0 : (scale?.spec.replicas ?? Number.POSITIVE_INFINITY);
    if (!isBuiltIn(workload)) return { workload, desired };
    return { workload, desired, builtIn: builtInSchema.safeParse(object).data, selector: scale?.status.selector };
  });
}

/** A custom resource may be unreadable, for example because a drain has evicted its conversion webhook. */
const readCustomControllers: typeof readControllers = (reader, workloads) =>
  readControllers(reader, workloads).catch((error: unknown) => {
    if (asKonvergeError(error).code !== 'ProbeFailed') throw error;
    return workloads.map((workload) => ({ workload, desired: Number.POSITIVE_INFINITY }));
  });

const podsPath = ({ workload, selector = '' }: ControllerState): string =>
  `/api/v1/namespaces/${workload.namespace}/pods?labelSelector=${encodeURIComponent(selector)}`;

/** Counts pods, because the status of a controller lags behind an eviction. */
export async function readReplicas(
  reader: ClusterReader,
  workloads: readonly Controller[],
): Promise<readonly Replicas[]> {
  const custom = workloads.filter((workload) => !isBuiltIn(workload));
  const controllers = [
    ...(await readControllers(reader, workloads.filter(isBuiltIn))),
    ...(await readCustomControllers(reader, custom)),
  ];
  const counted = controllers.filter(({ workload }) => workload.kind !== 'DaemonSet');
  const lists = await get(reader, counted.map(podsPath));
  const podsByPath = new Map([...lists].map(([path, list]) => [path, parsePods(list)]));
  const down = await findDownNodes(reader, [...podsByPath.values()].flat());
  return controllers.map((controller) => {
    const { workload, builtIn, desired } = controller;
    if (workload.kind === 'DaemonSet') {
      const { numberReady: ready = 0, desiredNumberScheduled = 0 } = builtIn?.status ?? {};
      return { workload, pods: [], ready, available: ready, desired: desiredNumberScheduled };
    }
    const pods = (podsByPath.get(podsPath(controller)) ?? []).filter((pod) => isReplicaOf(workload, pod));
    const ready = pods.filter(({ isReady }) => isReady).length;
    const available = builtIn?.spec.minReadySeconds ? Math.min(ready, builtIn.status.availableReplicas) : ready;
    // Only a ReplicaSet replaces a pod that is still terminating.
    const stranded = pods.filter(
      (pod) => down.has(pod.node) && !(pod.isTerminating && pod.controller?.kind === 'ReplicaSet'),
    );
    const known = stranded.length > 0 && !Number.isFinite(desired) ? pods.length : desired;
    return { workload, pods, ready, available, desired: known - stranded.length };
  });
}

const isReplicaOf = (workload: Controller, pod: PodSummary): boolean =>
  !pod.canEnd && [workloadNameOf(pod), pod.controller && workloadName(pod.controller)].includes(workloadName(workload));

async function findDownNodes(reader: ClusterReader, pods: readonly PodSummary[]): Promise<ReadonlySet<string>> {
  const unready = pods.filter(({ isReady, node }) => !isReady && node !== '');
  const objects = await get(
    reader,
    unready.map(({ node }) => `/api/v1/nodes/${node}`),
  );
  const nodes = [...objects.values()].filter((object) => object !== undefined).map(parseNode);
  return new Set(nodes.filter(({ isDown }) => isDown).map(({ name }) => name));
}

/** What several drains have recorded about one workload. */
export interface Baseline {
  readonly workload: Controller;
  /** The highest count before a drain. */
  readonly ready: number;
  /** The pods that were evicted from Nodes to which they cannot return. */
  readonly displaced: number;
  readonly isSpread: boolean;
  readonly nodes: readonly string[];
}

/** Returns the baselines by the name of their workload. */
export function toBaselines(records: Iterable<DrainRecord>): ReadonlyMap<string, Baseline> {
  const baselines = new Map<string, Baseline>();
  for (const { node, staysCordoned, workloads } of records) {
    for (const { ready, evicted, isSpread, ...workload } of workloads) {
      const earlier = baselines.get(workloadName(workload));
      baselines.set(workloadName(workload), {
        workload,
        ready: Math.max(ready, earlier?.ready ?? 0),
        displaced: (earlier?.displaced ?? 0) + (staysCordoned ? evicted : 0),
        isSpread: isSpread || earlier?.isSpread === true,
        nodes: [...(earlier?.nodes ?? []), node],
      });
    }
  }
  return baselines;
}

/** A workload that has not recovered from a drain. */
export interface Shortfall {
  readonly workload: Controller;
  /** The drained Nodes. */
  readonly nodes: readonly string[];
  readonly message: string;
}

/** Compares workloads with their baselines. Pods on the `draining` Nodes do not count, because they are about to stop. */
export function findShortfalls(
  current: readonly Replicas[],
  baselines: ReadonlyMap<string, Baseline>,
  draining: ReadonlySet<string> = new Set(),
): readonly Shortfall[] {
  return current.flatMap(({ workload, pods, available, desired }) => {
    const baseline = baselines.get(workloadName(workload));
    if (baseline === undefined) return [];
    const { nodes, displaced } = baseline;
    const leaving = pods.filter(({ isReady, node }) => isReady && draining.has(node)).length;
    const ready = Math.max(0, available - leaving);
    // A displaced replica may have no other Node to run on.
    const isMoving = pods.some(
      (pod) => draining.has(pod.node) || !(pod.isReady || pod.isTerminating || pod.isUnschedulable),
    );
    const expected = Math.min(baseline.ready, desired);
    if (ready + (isMoving ? 0 : displaced) >= expected) return [];
    const message = `${workloadName(workload)} has ${formatCount(ready, 'Ready pod')}, but had ${expected} before the drain of ${abbreviateNames(nodes)}`;
    return [{ workload, nodes, message }];
  });
}

/** Adds the state and the newest warning of a pod that is not Ready. */
export async function explainShortfall(
  { read, api }: ClusterReader,
  { workload, message }: Shortfall,
): Promise<string> {
  const [cause] = await read(explanationProbe(api, { namespace: workload.namespace, names: [workload.name] }));
  return cause === undefined ? message : `${message}: ${cause}`;
}
