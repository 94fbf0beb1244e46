// Evicts the pods of a cordoned Node through the Eviction API. `kubectl drain` cannot leave single pods for later, and
// gives up on a webhook's denial, with which operators such as Strimzi ask for time.

import { type KonvergeError, refused, sh } from '../../lib/index.ts';
import { abbreviateNames, groupBy } from '../../lib/internal.ts';
import { explain } from '../api/explain.ts';
import { defineKubectl } from '../api/kubectl.ts';
import { requestsProbe } from '../api/request.ts';
import { getDrains, listWorkloads, notRecoveredError } from './availability.ts';
import { toBaselines } from './baselines.ts';
import { budgetsProbe, findBlockingBudgets } from './budgets.ts';
import { awaitControllerManager } from './controller-manager.ts';
import type { Drain } from './options.ts';
import { describeTermination, isUnmanaged, type PodSummary, qualifiedName, workloadName } from './pods.ts';
import { readReplicas } from './replicas.ts';
import { type Decide, repeatRounds } from './rounds.ts';
import type { Decision } from './rules.ts';
import { drainStateProbe } from './state.ts';
import { hasMountedVolume } from './volumes.ts';

interface Evictions {
  /** The pods that must still leave. A replacement that tolerates the cordon may return, with a new UID. */
  targets: readonly PodSummary[];
  /** The UIDs of the pods whose eviction was accepted. */
  readonly evicted: Set<string>;
  /** The last refusal of each pod's eviction, by UID. */
  readonly refusals: Map<string, { readonly message: string; readonly at: number }>;
}

/** kubectl's interval. */
const retryMs = 5000;

/** @throws Refused if one of the pods remains */
export async function evictPods(drain: Drain, targets: readonly PodSummary[]): Promise<void> {
  const evictions: Evictions = { targets, evicted: new Set(), refusals: new Map() };
  await awaitControllerManager(drain);
  const { action, pods, shortfalls } = await repeatRounds(
    { host: drain.host.host, every: Math.min(1, drain.seconds) },
    drain,
    (decide) => getDrains().exclusively(() => evictOnce(drain, evictions, decide)),
  );
  if (action === 'continue') return;
  if (shortfalls.length === 0) throw await drainFailedError(drain, evictions, pods);
  const remaining = pods.map((pod) => `${describePod(pod, evictions)} remains`);
  throw await notRecoveredError(drain, shortfalls, remaining);
}

async function evictOnce(drain: Drain, evictions: Evictions, decide: Decide): Promise<Decision> {
  const { evicted, refusals } = evictions;
  const pods = await readRemaining(drain, evictions);
  evictions.targets = pods;
  const baselines = toBaselines(getDrains().records.values());
  const isProtected = (name: string): boolean => baselines.get(name)?.isSpread === true;
  const workloads = listWorkloads(pods).filter((workload) => isProtected(workloadName(workload)));
  const replicas = await readReplicas(drain, workloads);
  const refusedAt = ({ uid }: PodSummary): number => refusals.get(uid)?.at ?? 0;
  const latestFirst = pods.toSorted((a, b) => refusedAt(b) - refusedAt(a));
  const decision = decide({
    stage: 'evict',
    pods: latestFirst,
    refused: new Set(refusals.keys()),
    replicas,
    baselines,
  });
  if (decision.action !== 'wait') return decision;

  const due = decision.evict.filter((pod) => Date.now() - refusedAt(pod) >= retryMs);
  await sendEvictions(drain, evictions, due);
  const jobs = due.filter(({ canEnd, isFailing, uid }) => canEnd && !isFailing && evicted.has(uid)).map(qualifiedName);
  if (jobs.length > 0)
    drain.note?.(`these pods have not ended within ${drain.seconds} s, and are evicted: ${abbreviateNames(jobs)}`, {
      id: 'job-evicted',
    });
  const described = decision.pods.map((pod) => describePod(pod, evictions));
  await drain.report(abbreviateNames([...decision.shortfalls.map(({ message }) => message), ...described]));
  return decision;
}

/** Returns the current state of the targets that are still on the Node, or whose volumes are. */
async function readRemaining(drain: Drain, { targets, evicted }: Evictions): Promise<readonly PodSummary[]> {
  const state = await drain.read(drainStateProbe(drain.node, drain.api));
  if (state === undefined) return [];
  const remaining: PodSummary[] = [];
  for (const target of targets) {
    const pod = state.pods.find(({ uid }) => uid === target.uid);
    if (pod !== undefined) remaining.push(pod);
    else if (!target.isTerminating && !evicted.has(target.uid) && (await hasMountedVolume(drain, state, target)))
      remaining.push({ ...target, isFinished: true, isReady: false });
  }
  return remaining;
}

function toRequest({ namespace, name, uid }: PodSummary) {
  // The pod of a StatefulSet may have been replaced under the same name.
  const deleteOptions = { preconditions: { uid } };
  const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { namespace, name }, deleteOptions };
  return { method: 'POST', path: `/api/v1/namespaces/${namespace}/pods/${name}/eviction`, body } as const;
}

async function sendEvictions(
  drain: Drain,
  { evicted, refusals }: Evictions,
  pods: readonly PodSummary[],
): Promise<void> {
  if (pods.length === 0) return;
  const responses = await drain.read(requestsProbe('evictions', drain.api, pods.map(toRequest)));
  for (const [i, pod] of pods.entries()) {
    const { status = 0, message = '' } = responses[i] ?? {};
    const isAccepted = status >= 200 && status < 300;
    const refusal = status === 0 ? await evictWithKubectl(drain, pod) : message;
    if (isAccepted || refusal === undefined) {
      evicted.add(pod.uid);
      refusals.delete(pod.uid);
    } else refusals.set(pod.uid, { message: refusal, at: Date.now() });
  }
}

/** For a kubeconfig that curl cannot use. Returns the reason of a refusal. */
async function evictWithKubectl({ host, api }: Drain, pod: PodSummary): Promise<string | undefined> {
  const { path, body } = toRequest(pod);
  const script = sh`${defineKubectl(api)}
k create --raw ${path} -f - >/dev/null`;
  const what = `evict ${qualifiedName(pod)}`;
  const { code, stderr } = await host.run(script, { stdin: JSON.stringify(body), what, okCodes: [0, 1, 124] });
  return code === 0 ? undefined : stderr.toString('utf8').trim();
}

function describePod(pod: PodSummary, { refusals }: Evictions): string {
  const running = isUnmanaged(pod) ? 'still running, without a controller' : 'still running';
  const state =
    pod.isTerminating || pod.isFinished ? describeTermination(pod) : (refusals.get(pod.uid)?.message ?? running);
  return `${qualifiedName(pod)} (${state})`;
}

function suggestFix(drain: Drain, pod: PodSummary): string {
  if (pod.isFinished) return `check the logs of the kubelet and the storage driver on ${drain.node}`;
  if (pod.isTerminating) return 'check the logs and finalizers of the terminating pods';
  if (drain.deleteUnmanagedPods || !isUnmanaged(pod))
    return 'check that the other replicas are Ready, and the log of their operator if they have one';
  return 'let the pods without a controller end, or set drain.deleteUnmanagedPods: true (for remove: --delete-unmanaged-pods)';
}

async function drainFailedError(
  drain: Drain,
  evictions: Evictions,
  pods: readonly PodSummary[],
): Promise<KonvergeError> {
  const budgets = await drain.read(budgetsProbe(drain.api));
  const remaining = pods.map((pod) => {
    const blocking = pod.isTerminating || pod.isFinished ? [] : findBlockingBudgets(pod, budgets).map(qualifiedName);
    return blocking.length === 0
      ? describePod(pod, evictions)
      : `${qualifiedName(pod)} (blocked by PodDisruptionBudget ${blocking.join(', ')})`;
  });
  const said = [...new Set(pods.flatMap(({ uid }) => evictions.refusals.get(uid)?.message ?? []))];
  for (const [namespace, own] of groupBy(pods, (pod) => pod.namespace))
    said.push(...(await explain(drain.host, drain.api, { namespace, names: own.map(({ name }) => name) })));
  const fixes = new Set(pods.map((pod) => suggestFix(drain, pod)));
  return refused(`${drain.node} could not be drained; remaining pods: ${remaining.join(', ')}`, {
    touched: true,
    said: said.slice(-20).join('\n'),
    fix: `${[...fixes].join('; ')}. To wait longer, raise drain.seconds (for remove: --wait). The Node is schedulable again, unless it had been cordoned outside konverge`,
  });
}
