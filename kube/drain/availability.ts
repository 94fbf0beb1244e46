// Keeps workloads available across drains, by two rules:
// 1. A drain starts only when the workloads of its Node have recovered from earlier drains.
// 2. A drain does not evict the last Ready pod of a workload that ran on several nodes. Earlier drains may have moved all
//    of its replicas to one Node.

import pLimit from 'p-limit';
import { z } from 'zod';
import { refused } from '../../lib/index.ts';
import { pollUntil, runState } from '../../lib/internal.ts';
import { readsProbe } from '../api/request.ts';
import { settledMs } from '../upgrade/unhealthy-pods.ts';
import { cordonNode } from './cordon.ts';
import { type Drain, defaultWorkloadSeconds } from './options.ts';
import { type Controller, findWorkload, type PodSummary, workloadName, workloadNameOf } from './pods.ts';
import { type DrainRecord, isRecent, type RecordedWorkload, recordsProbe, writeRecord } from './records.ts';
import {
  explainShortfall,
  findShortfalls,
  type Replicas,
  readReplicas,
  type Shortfall,
  toBaselines,
} from './replicas.ts';
import { drainStateProbe, type NodeWithPods, parseNode } from './state.ts';

/** What the drains of a run share. */
export const getDrains = runState(() => ({
  /** Lets one drain at a time read the counts and act on them. */
  exclusively: pLimit(1),
  /** By Node, including those of earlier runs once `isLoaded`. */
  records: new Map<string, DrainRecord>(),
  isLoaded: false,
  /** The Nodes whose pods are being evicted. */
  evicting: new Set<string>(),
}));

export const getWaitSeconds = ({ workloadSeconds = defaultWorkloadSeconds }: Drain): number => workloadSeconds;

function listWorkloads(pods: readonly PodSummary[]): readonly Controller[] {
  const workloads = pods.filter(({ isReady }) => isReady).flatMap((pod) => findWorkload(pod) ?? []);
  return [...new Map(workloads.map((workload) => [workloadName(workload), workload])).values()];
}

/**
 * Waits for rule 1, records the counts, and cordons the Node. The wait comes first, because a missing replica may need
 * this Node. @throws Refused like `giveUpWaiting`
 */
export async function startDrain(drain: Drain): Promise<void> {
  const { exclusively } = getDrains();
  const attempt = (mayWait: boolean) => exclusively(() => tryToStart(drain, mayWait));
  const countDrains = (found: readonly Shortfall[]): number => new Set(found.flatMap(({ nodes }) => nodes)).size;
  const hasFailedNode = (found: readonly Shortfall[]): boolean =>
    found.some(({ nodes }) => nodes.some((node) => drain.failedHosts?.has(node)));

  let shortfalls = await attempt(getWaitSeconds(drain) > 0);
  // The time limit starts again whenever another Node of the batch has gone first.
  for (let seen = 0; countDrains(shortfalls) > seen; ) {
    seen = countDrains(shortfalls);
    shortfalls = await pollUntil(() => attempt(true), {
      host: drain.host.host,
      isDone: (found) => found.length === 0 || countDrains(found) > seen || hasFailedNode(found),
      seconds: getWaitSeconds(drain),
      every: 2,
    });
  }
  if (shortfalls.length === 0) return;
  await giveUpWaiting(drain, shortfalls, hasFailedNode(shortfalls));
  await attempt(false);
}

/** Returns what the drain must wait for, or nothing if it has started. */
async function tryToStart(drain: Drain, mayWait: boolean): Promise<readonly Shortfall[]> {
  const { node, api, batchNodes = [] } = drain;
  const { records, evicting } = getDrains();
  const state = await drain.read(drainStateProbe(node, api));
  if (state === undefined) return [];
  const current = await readReplicas(drain, listWorkloads([...state.pods, ...state.staying]));
  if (current.length > 0) {
    const draining = await findDrainingNodes(drain);
    // A drain that was interrupted has had its turn, and its own evicted pods may need the Node back.
    if (mayWait && !draining.has(node)) {
      const together = new Set(batchNodes.filter((name) => draining.has(name)));
      const baselines = toBaselines(records.values());
      const evicted = current.filter(({ workload }) => workload.kind !== 'DaemonSet');
      const shortfalls = findShortfalls(evicted, baselines, draining).filter(
        ({ nodes }) => !nodes.some((name) => together.has(name)),
      );
      await drain.report(shortfalls.map(({ message }) => message).join('; '));
      if (shortfalls.length > 0) return shortfalls;
    }
    await recordCounts(drain, state, current);
  }
  if (!state.unschedulable) await cordonNode(drain.host, node, drain.why, api);
  evicting.add(node);
  return [];
}

const nodeList = z.object({ items: z.array(z.unknown().transform(parseNode)) });

/** Returns the Nodes that are between their drain and their uncordon. The first call loads the records of earlier runs. */
async function findDrainingNodes({ read, api }: Drain): Promise<ReadonlySet<string>> {
  const drains = getDrains();
  const path = '/api/v1/nodes?fieldSelector=spec.unschedulable=true';
  const nodes = await read(readsProbe('cordoned-nodes', api, [path], ([list]) => nodeList.parse(list).items));
  const cordoned = nodes.filter(({ lease }) => lease !== undefined).map(({ name }) => name);
  if (!drains.isLoaded) {
    for (const record of await read(recordsProbe(api)))
      if (isRecent(record) || cordoned.includes(record.node)) drains.records.set(record.node, record);
    drains.isLoaded = true;
  }
  return new Set([...drains.evicting, ...cordoned.filter((name) => drains.records.get(name)?.staysCordoned === false)]);
}

const isSettled = ({ readySince }: PodSummary): boolean => Date.now() - readySince > settledMs;

/** A container that keeps crashing is Ready for a moment after each restart. */
const isFlapping = (pod: PodSummary): boolean => pod.isReady && pod.restarts > 2 && !isSettled(pod);

async function recordCounts(drain: Drain, state: NodeWithPods, current: readonly Replicas[]): Promise<void> {
  const { node, batchNodes = [] } = drain;
  const { records } = getDrains();
  const settled = new Set([...state.pods, ...state.staying].filter(isSettled).map(workloadNameOf));
  const workloads = current.flatMap(({ workload, pods, ready: all }): readonly RecordedWorkload[] => {
    const healthy = pods.filter((pod) => pod.isReady && !isFlapping(pod));
    // A single pod that has only just become Ready may be about to crash for the first time.
    if (healthy.length < 2 && !settled.has(workloadName(workload))) return [];
    const ready = all - pods.filter(isFlapping).length;
    const evicted = healthy.filter((pod) => pod.node === node).length;
    const isSpread = healthy.some((pod) => pod.node !== node && !batchNodes.includes(pod.node));
    return [{ ...workload, ready, evicted, isSpread }];
  });
  if (workloads.length === 0) return;
  // An earlier attempt may already have evicted some pods, so the higher count is kept.
  const attempts = [...(records.get(node)?.workloads ?? []), ...workloads].toSorted((a, b) => a.ready - b.ready);
  const record: DrainRecord = {
    version: 1,
    node,
    at: new Date().toISOString(),
    staysCordoned: drain.staysCordoned === true || (state.unschedulable && state.lease === undefined),
    workloads: [...new Map(attempts.map((entry) => [workloadName(entry), entry])).values()],
  };
  records.set(node, record);
  const refusal = await writeRecord(drain.host, drain.api, record);
  if (refusal !== undefined)
    drain.note?.(
      `a later run will not wait for the workloads of ${node}, because they could not be recorded: ${refusal}`,
      { id: 'drain-not-recorded' },
    );
}

/** A pod that rule 2 keeps for now. */
export interface LastReplica extends Shortfall {
  readonly uid: string;
}

/** Finds the workloads whose Ready pods are all among `pods`, and selects the first pod of each. */
export async function findLastReplicas(drain: Drain, pods: readonly PodSummary[]): Promise<readonly LastReplica[]> {
  if (getWaitSeconds(drain) === 0) return [];
  const baselines = toBaselines(getDrains().records.values());
  const isProtected = (name: string): boolean => baselines.get(name)?.isSpread === true && !drain.timedOut.has(name);
  const spread = listWorkloads(pods).filter((workload) => isProtected(workloadName(workload)));
  return (await readReplicas(drain, spread)).flatMap(({ workload, ready, desired, pods: all }) => {
    const own = pods.filter(({ uid }) => all.some((pod) => pod.uid === uid && pod.isReady));
    const isScaledDown = desired < 2 && all.length < 2;
    if (own[0] === undefined || own.length < ready || isScaledDown) return [];
    const message = `${workloadName(workload)} has its last Ready pod on ${drain.node}`;
    return [{ uid: own[0].uid, workload, nodes: [drain.node], message }];
  });
}

/** Ends a wait that has not succeeded. @throws Refused if `workloadSeconds` is set, or `mustStop` */
export async function giveUpWaiting(drain: Drain, shortfalls: readonly Shortfall[], mustStop = false): Promise<void> {
  const reasons: string[] = [];
  for (const shortfall of shortfalls) reasons.push(await explainShortfall(drain, shortfall));
  if (drain.workloadSeconds !== undefined || mustStop) {
    throw refused(`${drain.node} was not drained, because ${reasons.join('; ')}`, {
      fix: 'repair that workload and run again. If it is only slow to start, raise drain.workloadSeconds; to accept its interruption, pass -e drain.workloadSeconds=0',
    });
  }
  for (const { workload } of shortfalls) drain.timedOut.add(workloadName(workload));
  drain.note?.(
    `${drain.node} is drained although ${reasons.join('; ')}. To stop the run instead, set drain.workloadSeconds`,
    { id: 'workload-not-recovered' },
  );
}
