// The rules of a drain, as one pure function that is called again after each observation of the cluster:
// 1. A drain starts only when the workloads of its Node have recovered from earlier drains. With `useMaxUnavailable`, it
//    also starts beside other drains if a Deployment stays within its maxUnavailable and its disruption budget.
// 2. It spares the last Ready pod of a workload that ran on several Nodes, until another pod is Ready.
// 3. It spares the pods that run to completion, for `seconds`.
// 4. All pods must be gone `seconds` after the last one was spared, because a storage pod may be waiting for that one.
// 5. Afterwards, the workloads must recover.

import { abbreviateNames, formatCount, groupBy } from '../../lib/internal.ts';
import type { Baselines } from './baselines.ts';
import { type Budgets, findBudgets } from './budgets.ts';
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
  readonly workloadSeconds: number;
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

/** The inputs of one decision. */
interface Round {
  readonly observed: Observation;
  readonly rules: DrainRules;
  readonly earlier: Timers;
}

export function decideDrain(observed: Observation, rules: DrainRules, earlier: Timers = new Map()): Decision {
  const round: Round = { observed, rules, earlier };
  const isLate = secondsWaited(round, 'stage') > rules.seconds;
  const pods = classifyPods(round, isLate);
  const shortfalls = findShortfalls(observed, rules, pods.candidates);

  // The replacement for a pod that is still on the Node may not exist yet.
  const isEvicting = !isLate && pods.all.length > shortfalls.length;
  const { awaited, failed, accepted } = judgeShortfalls(round, shortfalls, isEvicting);
  const timers = updateTimers(round, shortfalls, isEvicting);

  const isLastPod = (pod: PodSummary): boolean => [...awaited, ...failed].some(({ lastPod }) => lastPod === pod);
  const remaining = pods.all.filter((pod) => !isLastPod(pod));
  const stop: Decision = { action: 'stop', evict: [], pods: remaining, shortfalls: failed, accepted, timers };
  if (isLate && pods.unmanaged.length > 0) return { ...stop, pods: pods.unmanaged };
  if (failed.length > 0) return stop;

  // Rule 4: the time for evictions runs only while nothing is spared.
  if (pods.spared.length > 0 || awaited.length > 0) timers.delete('evictions');
  else if (pods.all.length > 0) {
    timers.set('evictions', startOf(round, 'evictions'));
    if (secondsWaited(round, 'evictions') > rules.seconds) return stop;
  }

  const action = pods.all.length > 0 || awaited.length > 0 ? 'wait' : 'continue';
  const evict = pods.candidates.filter((pod) => !isLastPod(pod));
  return { action, evict, pods: remaining, shortfalls: awaited, accepted, timers };
}

interface NodePods {
  /** The pods that must be gone before the drain ends. */
  readonly all: readonly PodSummary[];
  /** The running pods that no controller would replace, unless the rules allow their deletion. */
  readonly unmanaged: readonly PodSummary[];
  /** The unmanaged pods, and those of rule 3. */
  readonly spared: readonly PodSummary[];
  /** The other running pods. They are evicted, unless rule 2 spares one. */
  readonly candidates: readonly PodSummary[];
}

function classifyPods({ observed, rules }: Round, isLate: boolean): NodePods {
  const all = (observed.pods ?? []).filter((pod) => !(isTypha(pod) && observed.refused?.has(pod.uid)));
  const running = all.filter(({ isTerminating, isFinished }) => !isTerminating && !isFinished);

  const isProtected = (pod: PodSummary): boolean => isUnmanaged(pod) && !rules.deleteUnmanagedPods;
  const isSpared = (pod: PodSummary): boolean => isProtected(pod) || (pod.canEnd && !pod.isFailing && !isLate);
  return {
    all,
    unmanaged: running.filter(isProtected),
    spared: running.filter(isSpared),
    candidates: running.filter((pod) => !isSpared(pod)),
  };
}

type Verdict = 'awaited' | 'failed' | 'accepted';

function judgeShortfalls(
  round: Round,
  shortfalls: readonly Shortfall[],
  isEvicting: boolean,
): Readonly<Record<Verdict, readonly Shortfall[]>> {
  const groups = groupBy(shortfalls, (shortfall) => judge(round, shortfall, isEvicting));
  return {
    awaited: groups.get('awaited') ?? [],
    failed: groups.get('failed') ?? [],
    accepted: groups.get('accepted') ?? [],
  };
}

function judge(round: Round, shortfall: Shortfall, isEvicting: boolean): Verdict {
  if (followsFailedHost(round, shortfall)) return 'failed';
  if (isEvicting) return 'awaited';

  const { observed, rules } = round;
  const { workload, mayBeScaledDown } = shortfall;
  const limit = getWorkloadLimit(observed, rules);
  if (mayBeScaledDown)
    return secondsWaited(round, operatorTimer(workload)) < Math.min(limit, operatorSeconds) ? 'awaited' : 'accepted';
  if (secondsWaited(round, workloadTimer(shortfall)) < limit) return 'awaited';

  const mustRecover = rules.workloadSeconds > 0 || isBuiltIn(workload);
  return mustRecover ? 'failed' : 'accepted';
}

const followsFailedHost = ({ observed, rules }: Round, { nodes }: Shortfall): boolean =>
  observed.stage === 'start' && nodes.some((node) => rules.failedHosts?.has(node));

/** Starts the timers of the stage and of the workloads, and resets those of operators that are no longer awaited. */
function updateTimers(round: Round, shortfalls: readonly Shortfall[], isEvicting: boolean): Map<string, number> {
  const timers = new Map(round.earlier).set('stage', startOf(round, 'stage'));

  for (const shortfall of shortfalls) {
    if (isEvicting || followsFailedHost(round, shortfall)) continue;
    const names = [workloadTimer(shortfall), ...(shortfall.mayBeScaledDown ? [operatorTimer(shortfall.workload)] : [])];
    for (const name of names) timers.set(name, startOf(round, name));
  }

  for (const { workload } of round.observed.replicas) {
    const awaitsOperator = shortfalls.some((each) => each.workload === workload && each.mayBeScaledDown);
    if (!awaitsOperator) timers.delete(operatorTimer(workload));
  }
  return timers;
}

/** A timer that is not running starts now. */
const startOf = ({ observed, earlier }: Round, timer: string): number => earlier.get(timer) ?? observed.now;

const secondsWaited = (round: Round, timer: string): number => round.observed.now - startOf(round, timer);

/** The time limit starts again whenever another Node of the batch has gone first. */
const workloadTimer = ({ workload, nodes }: Shortfall): string =>
  `${workloadName(workload)} after ${nodes.length} drains`;

const operatorTimer = (workload: Controller): string => `operator of ${workloadName(workload)}`;

const getWorkloadLimit = ({ stage }: Observation, { seconds, workloadSeconds }: DrainRules): number =>
  stage === 'recover' ? Math.max(seconds, workloadSeconds) : workloadSeconds;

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
