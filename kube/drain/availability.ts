// Starts a drain when its workloads allow it, and keeps the counts that the drains of a run share.

import pLimit from 'p-limit';
import { z } from 'zod';
import { type Context, type KonvergeError, refused } from '../../lib/index.ts';
import { runState } from '../../lib/internal.ts';
import { explanationProbe } from '../api/explain.ts';
import { cordonedNodesPath } from '../api/nodes.ts';
import { readsProbe } from '../api/request.ts';
import { settledMs } from '../upgrade/unhealthy-pods.ts';
import { type Baselines, mergeAttempts, toBaselines, withLowerCount } from './baselines.ts';
import { budgetsProbe } from './budgets.ts';
import { cordonNode } from './cordon.ts';
import type { Drain } from './options.ts';
import { type Controller, findWorkload, type PodSummary, workloadName, workloadNameOf } from './pods.ts';
import { type DrainRecord, isRecent, type RecordedWorkload, recordsProbe, writeRecord } from './records.ts';
import { type ClusterReader, type Replicas, readReplicas } from './replicas.ts';
import { type Decide, repeatRounds } from './rounds.ts';
import type { Decision, Shortfall } from './rules.ts';
import { drainStateProbe, type NodeWithPods, parseNode } from './state.ts';

/** What the drains of a run share. */
export const getDrains = runState(() => ({
  /** Lets one drain at a time read the counts and act on them. */
  exclusively: pLimit(1),
  /** By Node, including those of earlier runs once `isLoaded`. */
  records: new Map<string, DrainRecord>(),
  isLoaded: false,
  /** When the first drain began. */
  startedAt: Number.POSITIVE_INFINITY,
  /** The Nodes whose pods are being evicted. */
  evicting: new Set<string>(),
  /** The Nodes with `useMaxUnavailable` whose gate has not begun its wait for workloads. */
  beforeGate: new Set<string>(),
}));

/** Returns the records that apply. `stored` is for a run that has drained no Node. */
export function listRecords(stored: readonly DrainRecord[]): readonly DrainRecord[] {
  const { isLoaded, records } = getDrains();
  return isLoaded ? [...records.values()] : stored.filter(isRecent);
}

export function listWorkloads(pods: readonly PodSummary[]): readonly Controller[] {
  const workloads = pods.filter(({ isReady }) => isReady).flatMap((pod) => findWorkload(pod) ?? []);
  return [...new Map(workloads.map((workload) => [workloadName(workload), workload])).values()];
}

/**
 * Waits for the workloads, records their counts, and cordons the Node. The wait comes first, because a missing replica may
 * need this Node. @throws Refused if a workload does not recover
 */
export async function startDrain(drain: Drain): Promise<void> {
  const drains = getDrains();
  drains.startedAt = Math.min(drains.startedAt, Date.now());
  const { action, shortfalls } = await repeatRounds({ host: drain.host.host, every: 2 }, drain, (decide) =>
    drains.exclusively(() => tryToStart(drain, decide)),
  );
  if (action === 'stop') throw await notRecoveredError(drain, shortfalls);
}

async function tryToStart(drain: Drain, decide: Decide): Promise<Decision> {
  const { node, api } = drain;
  const { records, evicting } = getDrains();
  const state = await drain.read(drainStateProbe(node, api));
  const current = await readReplicas(drain, listWorkloads(state ? [...state.pods, ...state.staying] : []));
  const draining = current.length > 0 ? await findDrainingNodes(drain) : new Set<string>();
  // A drain that was interrupted has had its turn, and its own evicted pods may need the Node back.
  const replicas = draining.has(node) ? [] : current;
  const budgets = drain.useMaxUnavailable && draining.size > 0 ? await drain.read(budgetsProbe(api)) : undefined;
  const decision = decide({ stage: 'start', replicas, baselines: toBaselines(records.values()), draining, budgets });
  await drain.report(decision.shortfalls.map(({ message }) => message).join('; '));
  if (decision.action !== 'continue' || state === undefined) return decision;

  for (const shortfall of decision.accepted) acceptLowerCount(drain.note, shortfall);
  await recordCounts(drain, state, current);
  if (!state.unschedulable) await cordonNode(drain.host, node, drain.why, api);
  evicting.add(node);
  return decision;
}

const nodeList = z.object({ items: z.array(z.unknown().transform(parseNode)) });

/** Returns the Nodes that are between their drain and their uncordon. The first call loads the records of earlier runs. */
async function findDrainingNodes({ read, api }: Drain): Promise<ReadonlySet<string>> {
  const drains = getDrains();
  const nodes = await read(
    readsProbe('cordoned-nodes', api, [cordonedNodesPath], ([list]) => nodeList.parse(list).items),
  );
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

/**
 * Whether a single Ready pod shows that its workload works. One that has only just become Ready may be about to crash,
 * above all if an earlier drain has moved it.
 */
function isWorking(pod: PodSummary, { gate }: Drain, baselines: Baselines): boolean {
  if (isSettled(pod)) return true;
  if (!gate || !pod.isReady || pod.restarts > 0) return false;
  return pod.readySince <= getDrains().startedAt || baselines.has(workloadNameOf(pod));
}

async function recordCounts(drain: Drain, state: NodeWithPods, current: readonly Replicas[]): Promise<void> {
  const { node, batchNodes = [] } = drain;
  const { records } = getDrains();
  const baselines = toBaselines(records.values());
  const working = new Set(
    [...state.pods, ...state.staying].filter((pod) => isWorking(pod, drain, baselines)).map(workloadNameOf),
  );
  const workloads = current.flatMap(({ workload, pods, ready: all }): readonly RecordedWorkload[] => {
    const healthy = pods.filter((pod) => pod.isReady && !isFlapping(pod));
    if (healthy.length < 2 && !working.has(workloadName(workload))) return [];
    const ready = all - pods.filter(isFlapping).length;
    const evicted = healthy.filter((pod) => pod.node === node).length;
    const isSpread = healthy.some((pod) => pod.node !== node && !batchNodes.includes(pod.node));
    return [{ ...workload, ready, evicted, isSpread }];
  });
  if (workloads.length === 0) return;
  const record: DrainRecord = {
    version: 1,
    node,
    at: new Date().toISOString(),
    staysCordoned: drain.staysCordoned === true || (state.unschedulable && state.lease === undefined),
    workloads: mergeAttempts(records.get(node), workloads, baselines),
  };
  records.set(node, record);
  const refusal = await writeRecord(drain.host, drain.api, record);
  if (refusal !== undefined)
    drain.note?.(
      `a later run will not wait for the workloads of ${node}, because they could not be recorded: ${refusal}`,
      { id: 'drain-not-recorded' },
    );
}

/** Adds the state and the newest warning of a pod that is not Ready. */
export async function explainShortfall(
  { read, api }: ClusterReader,
  { workload, message }: Shortfall,
): Promise<string> {
  const [cause] = await read(explanationProbe(api, { namespace: workload.namespace, names: [workload.name] }));
  return cause === undefined ? message : `${message}: ${cause}`;
}

/** `others` are further reasons. */
export async function notRecoveredError(
  drain: Drain,
  shortfalls: readonly Shortfall[],
  others: readonly string[] = [],
): Promise<KonvergeError> {
  const reasons: string[] = [];
  for (const shortfall of shortfalls) reasons.push(await explainShortfall(drain, shortfall));
  return refused(`${drain.node} was not drained, because ${[...reasons, ...others].join('; ')}`, {
    fix: 'repair that workload and run again. If it is only slow to start, raise drain.workloadSeconds; to accept its interruption, pass -e drain.workloadSeconds=0',
  });
}

/** Notes a workload that `mayBeScaledDown`. The rest of the run expects its lower count. */
export function acceptLowerCount(note: Context['note'] | undefined, { workload, ready, message }: Shortfall): void {
  const { records } = getDrains();
  for (const [node, record] of records) records.set(node, withLowerCount(record, workload, ready));
  note?.(`${message}. None of its pods is unready, so it counts as scaled down`, { id: 'workload-not-recovered' });
}
