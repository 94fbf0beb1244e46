// Counts the Ready pods of workloads.

import { z } from 'zod';
import { asKonvergeError, type HostHandle } from '../../lib/index.ts';
import { groupBy } from '../../lib/internal.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { nodePath } from '../api/nodes.ts';
import { definePodReader } from '../api/pod-pages.ts';
import { readsProbe } from '../api/request.ts';
import {
  type Controller,
  isBuiltIn,
  isDaemonSet,
  type PodSummary,
  parsePods,
  workloadName,
  workloadNameOf,
} from './pods.ts';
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
  /** How many pods it should have: 0 if it was deleted, and Infinity if its controller does not tell. */
  readonly desired: number;
  /** Those of them that are bound to a Node that is down. */
  readonly stranded: number;
  /** That of a Deployment's rolling update, such as 2 or `25%`. */
  readonly maxUnavailable?: number | string | undefined;
}

const count = z.number().default(0);
const discoverySchema = z.object({
  resources: z.array(z.object({ name: z.string(), kind: z.string(), namespaced: z.boolean() })),
});
const scaleSchema = z.object({
  spec: z.object({ replicas: count }),
  status: z.object({ replicas: count, selector: z.string().default('') }),
});
const rollingUpdate = z.object({ maxUnavailable: z.union([z.number(), z.string()]).optional() }).optional();
const builtInSchema = z.object({
  spec: z.object({ minReadySeconds: count, strategy: z.object({ rollingUpdate }).optional() }),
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
  return `${groupPath(workload)}${scope}/${resource.name}/${encodeURIComponent(workload.name)}`;
}

interface ControllerState extends Pick<Replicas, 'workload' | 'desired'> {
  readonly builtIn?: z.output<typeof builtInSchema> | undefined;
  /** Narrows the list of its namespace's pods. */
  readonly selector?: string | undefined;
  /** About how many pods the selector matches. */
  readonly size?: number | undefined;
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
    const size = scale && Math.max(desired, scale.status.replicas);
    return { workload, desired, size, builtIn: builtInSchema.safeParse(object).data, selector: scale?.status.selector };
  });
}

/** A custom resource may be unreadable, for example because a drain has evicted its conversion webhook. */
const readCustomControllers: typeof readControllers = (reader, workloads) =>
  readControllers(reader, workloads).catch((error: unknown) => {
    if (asKonvergeError(error).code !== 'ProbeFailed') throw error;
    return workloads.map((workload) => ({ workload, desired: Number.POSITIVE_INFINITY }));
  });

const podsPath = ({ workload, selector = '' }: ControllerState): string =>
  `/api/v1/namespaces/${workload.namespace}/pods?labelSelector=${encodeURIComponent(selector)}&fieldSelector=status.phase!=Succeeded,status.phase!=Failed`;

const podsPerRead = 250;
const readPages = definePodReader((items) => parsePods({ items }));

/** Reads a list of any length, page by page. */
export const readPods = async ({ read, api }: ClusterReader, list: string): Promise<readonly PodSummary[]> =>
  (await readPages(read, api, { list })).flat();

/** Returns the pods at the `podsPath` of each controller. Lists that are known to be short share one command. */
async function readPodLists(
  reader: ClusterReader,
  controllers: readonly ControllerState[],
): Promise<ReadonlyMap<string, readonly PodSummary[]>> {
  const lists = new Map<string, readonly PodSummary[]>();
  const batches: { paths: readonly string[]; size: number }[] = [];
  for (const [path, owners] of groupBy(controllers, podsPath)) {
    const size = owners.reduce((sum, owner) => sum + (owner.size ?? Number.POSITIVE_INFINITY), 0);
    const batch = batches.find((each) => each.size + size <= podsPerRead);
    if (size > podsPerRead) lists.set(path, await readPods(reader, path));
    else if (batch === undefined) batches.push({ paths: [path], size });
    else {
      batch.paths = [...batch.paths, path];
      batch.size += size;
    }
  }
  for (const { paths } of batches)
    for (const [path, list] of await get(reader, paths)) lists.set(path, parsePods(list));
  return lists;
}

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
  const counted = controllers.filter(({ workload }) => !isDaemonSet(workload));
  const podsByPath = await readPodLists(reader, counted);
  const down = await findDownNodes(reader, [...podsByPath.values()].flat());
  return controllers.map((controller) => {
    const { workload, builtIn, desired } = controller;
    if (isDaemonSet(workload)) {
      const { numberReady: ready = 0, desiredNumberScheduled = 0 } = builtIn?.status ?? {};
      return { workload, pods: [], ready, available: ready, desired: desiredNumberScheduled, stranded: 0 };
    }
    const pods = (podsByPath.get(podsPath(controller)) ?? []).filter((pod) => isReplicaOf(workload, pod));
    const ready = pods.filter(({ isReady }) => isReady).length;
    const available = builtIn?.spec.minReadySeconds ? Math.min(ready, builtIn.status.availableReplicas) : ready;
    // Only a ReplicaSet replaces a pod that is still terminating.
    const stranded = pods.filter(
      (pod) => down.has(pod.node) && !(pod.isTerminating && pod.controller?.kind === 'ReplicaSet'),
    );
    const known = stranded.length > 0 && !Number.isFinite(desired) ? pods.length : desired;
    const maxUnavailable = builtIn?.spec.strategy?.rollingUpdate?.maxUnavailable;
    return { workload, pods, ready, available, desired: known, stranded: stranded.length, maxUnavailable };
  });
}

const isReplicaOf = (workload: Controller, pod: PodSummary): boolean =>
  !pod.canEnd && [workloadNameOf(pod), pod.controller && workloadName(pod.controller)].includes(workloadName(workload));

async function findDownNodes(reader: ClusterReader, pods: readonly PodSummary[]): Promise<ReadonlySet<string>> {
  const unready = pods.filter(({ isReady, node }) => !isReady && node !== '');
  const objects = await get(
    reader,
    unready.map(({ node }) => nodePath(node)),
  );
  const nodes = [...objects.values()].filter((object) => object !== undefined).map(parseNode);
  return new Set(nodes.filter(({ isDown }) => isDown).map(({ name }) => name));
}
