// The rules of a drain, as one pure function that is called again after each observation of the cluster:
// 1. A drain starts only when the workloads of its Node have recovered from earlier drains. With `useMaxUnavailable`, it
//    also starts beside other drains if a Deployment stays within its maxUnavailable and its disruption budget.
// 2. It spares the last Ready pod of a workload that ran on several Nodes, until another pod is Ready.
// 3. It spares the pods that run to completion, for `seconds`.
// 4. All pods must be gone `seconds` after the last one was spared, because a storage pod may be waiting for that one.
// 5. Afterwards, the workloads must recover.

import { abbreviateNames, formatCount, getOrAdd } from '../../lib/internal.ts';
import type { Baselines } from './baselines.ts';
import { type Budgets, findBudgets } from './budgets.ts';
import { defaultWorkloadSeconds } from './options.ts';
import {
  type Controller,
  isBuiltIn,
  isDaemonSet,
  isTypha,
  isUnmanaged,
  type PodSummary,
  workloadName,
} from './pods.ts';
import type { Replicas } from './replicas.ts';

export interface Observation {
  /** Before the cordon, after it, or after the uncordon. */
  readonly stage: 'start' | 'evict' | 'recover';
  /** In seconds. */
  readonly now: number;
  readonly replicas: readonly Replicas[];
  readonly baselines: Baselines;
  /** The other Nodes that are between their drain and their uncordon. */
  readonly draining?: ReadonlySet<string>;
  /** Needed only to start beside other drains. */
  readonly budgets?: Budgets | undefined;
  /** The pods that must leave, and are still on the Node. */
  readonly pods?: readonly PodSummary[];
  /** The UIDs of those whose eviction was refused. */
  readonly refused?: ReadonlySet<string>;
}

export interface DrainRules {
  /** The Node to drain. */
  readonly node?: string;
  /** The time for jobs and evictions. In the stage `recover`, the minimum time for workloads. */
  readonly seconds: number;
  readonly workloadSeconds?: number | undefined;
  readonly useMaxUnavailable?: boolean | undefined;
  readonly deleteUnmanagedPods?: boolean;
  readonly batchNodes?: readonly string[] | undefined;
  readonly failedHosts?: ReadonlySet<string> | undefined;
}

/** A workload that has too few Ready pods. */
export interface Shortfall {
  readonly workload: Controller;
  /** The drained Nodes. */
  readonly nodes: readonly string[];
  readonly ready: number;
  readonly message: string;
  /** Its controller does not tell how many pods it wants, and all that exist are Ready. */
  readonly mayBeScaledDown: boolean;
  /** The pod that rule 2 spares. */
  readonly lastPod?: PodSummary;
}

/** When each wait of a stage began. */
export type Timers = ReadonlyMap<string, number>;

export interface Decision {
  readonly action: 'continue' | 'wait' | 'stop';
  readonly evict: readonly PodSummary[];
  /** The pods and the workloads that are the reason to wait or to stop. */
  readonly pods: readonly PodSummary[];
  readonly shortfalls: readonly Shortfall[];
  /** The workloads that only give a note. */
  readonly accepted: readonly Shortfall[];
  /** For the next call in this stage. */
  readonly timers: Timers;
}

/** How long an operator gets to create a missing pod. It may have been evicted itself. */
const operatorSeconds = 120;

export function decideDrain(observed: Observation, rules: DrainRules, earlier: Timers = new Map()): Decision {
  const { stage, now, refused } = observed;
  const timers = new Map(earlier);
  const waited = (name: string): number => now - getOrAdd(timers, name, () => now);

  const pods = (observed.pods ?? []).filter((pod) => !(isTypha(pod) && refused?.has(pod.uid)));
  const running = pods.filter(({ isTerminating, isFinished }) => !isTerminating && !isFinished);
  const isLate = waited('stage') > rules.seconds;
  const unmanaged = running.filter((pod) => isUnmanaged(pod) && !rules.deleteUnmanagedPods);
  const ending = running.filter((pod) => unmanaged.includes(pod) || (pod.canEnd && !pod.isFailing && !isLate));
  const candidates = running.filter((pod) => !ending.includes(pod));

  const limit = getWorkloadLimit(observed, rules);
  const found = findShortfalls(observed, rules, candidates);
  // The replacement for a pod that is still on the Node may not exist yet.
  const isEvicting = !isLate && pods.length > found.length;
  function judge(shortfall: Shortfall): 'wait' | 'stop' | 'accept' {
    const { workload, nodes, mayBeScaledDown } = shortfall;
    if (stage === 'start' && nodes.some((node) => rules.failedHosts?.has(node))) return 'stop';
    if (isEvicting) return 'wait';
    // The time limit starts again whenever another Node of the batch has gone first.
    const isOverdue = waited(`${workloadName(workload)} after ${nodes.length} drains`) >= limit;
    if (mayBeScaledDown) return waited(operatorTimer(workload)) >= Math.min(limit, operatorSeconds) ? 'accept' : 'wait';
    if (!isOverdue) return 'wait';
    return (rules.workloadSeconds ?? 0) > 0 || (stage === 'recover' && isBuiltIn(workload)) ? 'stop' : 'accept';
  }
  const withVerdict = (verdict: ReturnType<typeof judge>) => found.filter((each) => judge(each) === verdict);
  const [awaited, failed, accepted] = [withVerdict('wait'), withVerdict('stop'), withVerdict('accept')];
  for (const { workload } of observed.replicas)
    if (!found.some((each) => each.workload === workload && each.mayBeScaledDown))
      timers.delete(operatorTimer(workload));

  const isLastPod = (pod: PodSummary): boolean => [...awaited, ...failed].some(({ lastPod }) => lastPod === pod);
  const remaining = pods.filter((pod) => !isLastPod(pod));
  const stop = { action: 'stop', evict: [], pods: remaining, shortfalls: failed, accepted, timers } as const;
  if (isLate && unmanaged.length > 0) return { ...stop, pods: unmanaged };
  if (failed.length > 0) return stop;
  if (ending.length + awaited.length > 0) timers.delete('evictions');
  else if (pods.length > 0 && waited('evictions') > rules.seconds) return stop;

  const action = pods.length + awaited.length > 0 ? 'wait' : 'continue';
  const evict = candidates.filter((pod) => !isLastPod(pod));
  return { action, evict, pods: remaining, shortfalls: awaited, accepted, timers };
}

const operatorTimer = (workload: Controller): string => `operator of ${workloadName(workload)}`;

const getWorkloadLimit = ({ stage }: Observation, { seconds, workloadSeconds }: DrainRules): number =>
  stage === 'recover' ? Math.max(seconds, workloadSeconds ?? 0) : (workloadSeconds ?? defaultWorkloadSeconds);

function findShortfalls(
  observed: Observation,
  rules: DrainRules,
  candidates: readonly PodSummary[],
): readonly Shortfall[] {
  const { stage, replicas, draining } = observed;
  const { workloadSeconds, batchNodes = [] } = rules;
  if (stage === 'recover') return replicas.flatMap((each) => compareWithBaseline(each, observed) ?? []);
  if (workloadSeconds === 0) return [];
  if (stage === 'evict') return replicas.flatMap((each) => findLastPod(each, observed, candidates) ?? []);
  return replicas
    .filter((each) => !isDaemonSet(each.workload) && !allowsAnotherDrain(each, observed, rules))
    .flatMap((each) => compareWithBaseline(each, observed) ?? [])
    .filter(({ nodes }) => !nodes.some((node) => batchNodes.includes(node) && draining?.has(node)));
}

/** Whether a Deployment can lose its pods on this Node in addition to those of the drains in progress. */
function allowsAnotherDrain(
  replicas: Replicas,
  { baselines, draining = new Set(), budgets = new Map(), replicas: all }: Observation,
  { node, useMaxUnavailable, failedHosts }: DrainRules,
): boolean {
  const baseline = baselines.get(workloadName(replicas.workload));
  if (!useMaxUnavailable || replicas.maxUnavailable === undefined || baseline === undefined) return false;
  // If the earlier drains have ended or failed, a missing replica may be the result of a bad update.
  const { nodes } = baseline;
  if (!nodes.some((name) => draining.has(name)) || nodes.some((name) => failedHosts?.has(name))) return false;
  // A Node stays cordoned, and only a count after the recovery shows how many replicas fit on the others.
  if (baseline.schedulable < baseline.ready) return false;
  const listLeaving = ({ pods }: Replicas): readonly PodSummary[] =>
    pods.filter((pod) => pod.isReady && (pod.node === node || draining.has(pod.node)));
  if (replicas.available - listLeaving(replicas).length < getMinAvailable(replicas)) return false;
  // After the cordon, a wait for a budget counts towards `seconds`. One budget may cover several workloads.
  const listBudgets = (each: Replicas) => listLeaving(each).flatMap((pod) => findBudgets(pod, budgets));
  const disruptions = all.flatMap(listBudgets);
  return listBudgets(replicas).every(
    (budget) => disruptions.filter((each) => each === budget).length <= budget.allowed,
  );
}

/** Like the Deployment controller, it rounds a percentage down. */
function getMinAvailable({ desired, maxUnavailable = 0 }: Replicas): number {
  const allowed =
    typeof maxUnavailable === 'number'
      ? maxUnavailable
      : Math.floor((Number.parseInt(maxUnavailable, 10) * desired) / 100);
  return Math.max(1, desired - allowed);
}

function compareWithBaseline(
  { workload, pods, available, desired, stranded }: Replicas,
  { baselines, draining = new Set() }: Observation,
): Shortfall | undefined {
  const baseline = baselines.get(workloadName(workload));
  if (baseline === undefined) return undefined;
  const { nodes } = baseline;
  const aboutToStop = pods.filter(({ isReady, node }) => isReady && draining.has(node)).length;
  const ready = Math.max(0, available - aboutToStop);
  const expected = Math.min(baseline.ready, desired - stranded);
  // A replica from a removed Node may have no other Node to run on.
  const displaced = Math.max(0, Math.min(baseline.ready, desired) - baseline.schedulable);
  const isMoving = pods.some(
    (pod) => draining.has(pod.node) || !(pod.isReady || pod.isTerminating || pod.isUnschedulable),
  );
  if (ready + (isMoving ? 0 : displaced) >= expected) return undefined;
  // Some operators create the pod only after its Node is uncordoned.
  const mayBeScaledDown =
    !Number.isFinite(desired) && ready === pods.length && !nodes.some((node) => draining.has(node));
  const message = `${workloadName(workload)} has ${formatCount(ready, 'Ready pod')}, but had ${expected} before the drain of ${abbreviateNames(nodes)}`;
  return { workload, nodes, ready, message, mayBeScaledDown };
}

/** Selects one pod of a workload whose Ready pods are all among the `candidates`. */
function findLastPod(
  { workload, pods, ready, desired, stranded }: Replicas,
  { baselines, refused }: Observation,
  candidates: readonly PodSummary[],
): Shortfall | undefined {
  const isScaledDown = desired - stranded < 2 && pods.length < 2;
  if (isScaledDown || baselines.get(workloadName(workload))?.isSpread !== true) return undefined;
  const own = candidates.filter((pod) => !isTypha(pod) && pods.some(({ uid, isReady }) => uid === pod.uid && isReady));
  // A pod whose eviction was refused, such as a database's primary, is the one to keep.
  const lastPod = own.find(({ uid }) => refused?.has(uid)) ?? own[0];
  if (lastPod === undefined || own.length < ready) return undefined;
  const message = `${workloadName(workload)} has its last Ready pod on ${lastPod.node}`;
  return { workload, nodes: [lastPod.node], ready, message, mayBeScaledDown: false, lastPod };
}
