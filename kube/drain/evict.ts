// Evicts the pods of a cordoned Node through the Eviction API. `kubectl drain` cannot leave single pods for later, and
// gives up on a webhook's denial, with which operators such as Strimzi ask for time.

import { type KonvergeError, refused, type Script, sh } from '../../lib/index.ts';
import { abbreviateNames, groupBy, poll, pollUntil } from '../../lib/internal.ts';
import { explain } from '../api/explain.ts';
import { defineKubectl } from '../api/kubectl.ts';
import { requestsProbe } from '../api/request.ts';
import { findLastReplicas, getDrains, getWaitSeconds, giveUpWaiting, type LastReplica } from './availability.ts';
import { budgetsProbe, findBlockingBudgets } from './budgets.ts';
import type { Drain } from './options.ts';
import { describeTermination, isTypha, isUnmanaged, type PodSummary, qualifiedName } from './pods.ts';
import { drainStateProbe } from './state.ts';

interface Evictions {
  /** The UIDs of the pods that must leave. A replacement that tolerates the cordon may return, with a new UID. */
  readonly targets: Set<string>;
  /** The last refusal of each pod's eviction, by UID. */
  readonly refusals: Map<string, { readonly message: string; readonly at: number }>;
}

/** The targets that are still on the Node. */
interface Remaining {
  /** Terminating, or their eviction was refused. */
  readonly leaving: readonly PodSummary[];
  /** Left to end by themselves. */
  readonly ending: readonly PodSummary[];
  readonly lastReplicas: readonly LastReplica[];
}

/** kubectl's interval. */
const retryMs = 5000;

/** @throws Refused if one of the pods remains */
export async function evictPods(drain: Drain, pods: readonly PodSummary[]): Promise<void> {
  const evictions: Evictions = { targets: new Set(pods.map(({ uid }) => uid)), refusals: new Map() };
  async function repeat(seconds: number, sparesPods: boolean, isDone: (remaining: Remaining) => boolean) {
    const attempt = () => getDrains().exclusively(() => evictOnce(drain, evictions, sparesPods));
    // The time limit starts after the first evictions, for which other drains may have kept this one waiting.
    const first = await attempt();
    return isDone(first) ? first : pollUntil(attempt, { host: drain.host.host, seconds, isDone });
  }
  const isEmpty = ({ leaving, ending }: Remaining): boolean => leaving.length + ending.length === 0;

  await drain.host.run(awaitControllerManager(drain), { what: 'wait for the controller manager' });
  let remaining = await repeat(drain.seconds, true, isEmpty);
  const stuck = [...remaining.leaving, ...remaining.ending.filter((pod) => !mayEvict(drain, pod))];
  if (stuck.length > 0) throw await drainFailedError(drain, evictions, stuck);
  if (remaining.ending.length + remaining.lastReplicas.length === 0) return;

  remaining = await repeat(getWaitSeconds(drain), true, ({ lastReplicas }) => lastReplicas.length === 0);
  if (remaining.lastReplicas.length > 0) await giveUpWaiting(drain, remaining.lastReplicas);
  if (remaining.ending.length > 0)
    drain.note?.(
      `these pods have not ended within ${drain.seconds} s, and are evicted: ${listNames(remaining.ending)}`,
      { id: 'job-evicted' },
    );
  remaining = await repeat(drain.seconds, false, isEmpty);
  if (!isEmpty(remaining)) throw await drainFailedError(drain, evictions, remaining.leaving);
}

const mayEvict = ({ deleteUnmanagedPods }: Drain, pod: PodSummary): boolean => deleteUnmanagedPods || !isUnmanaged(pod);

const listNames = (pods: readonly PodSummary[]): string => abbreviateNames(pods.map(qualifiedName));

/** With `sparesPods`, it evicts neither last replicas nor pods that can end. */
async function evictOnce(drain: Drain, evictions: Evictions, sparesPods: boolean): Promise<Remaining> {
  const { targets, refusals } = evictions;
  const state = await drain.read(drainStateProbe(drain.node, drain.api));
  const pods = (state?.pods ?? []).filter(({ uid }) => targets.has(uid));
  const running = pods.filter(({ isTerminating }) => !isTerminating);
  const ending = running.filter((pod) => !mayEvict(drain, pod) || (sparesPods && pod.canEnd && !pod.isFailing));
  // A pod whose eviction was refused, such as a database's primary, is the one to keep.
  const refusedAt = ({ uid }: PodSummary): number => refusals.get(uid)?.at ?? 0;
  const candidates = running.filter((pod) => !ending.includes(pod)).toSorted((a, b) => refusedAt(b) - refusedAt(a));
  const lastReplicas = sparesPods
    ? await findLastReplicas(
        drain,
        candidates.filter((pod) => !isTypha(pod)),
      )
    : [];
  const leaving = pods.filter((pod) => !ending.includes(pod) && !lastReplicas.some(({ uid }) => uid === pod.uid));
  await sendEvictions(
    drain,
    evictions,
    leaving.filter((pod) => !pod.isTerminating && Date.now() - refusedAt(pod) >= retryMs),
  );
  const described = [...leaving, ...ending].map((pod) => describePod(pod, evictions));
  await drain.report(abbreviateNames([...lastReplicas.map(({ message }) => message), ...described]));
  return { leaving: leaving.filter(({ uid }) => targets.has(uid)), ending, lastReplicas };
}

function toRequest({ namespace, name, uid }: PodSummary) {
  // The pod of a StatefulSet may have been replaced under the same name.
  const deleteOptions = { preconditions: { uid } };
  const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { namespace, name }, deleteOptions };
  return { method: 'POST', path: `/api/v1/namespaces/${namespace}/pods/${name}/eviction`, body } as const;
}

async function sendEvictions(
  drain: Drain,
  { targets, refusals }: Evictions,
  pods: readonly PodSummary[],
): Promise<void> {
  if (pods.length === 0) return;
  const responses = await drain.read(requestsProbe('evictions', drain.api, pods.map(toRequest)));
  for (const [i, pod] of pods.entries()) {
    const { status = 0, message = '' } = responses[i] ?? {};
    if (status >= 200 && status < 300) continue;
    const refusal = status === 0 ? await evictWithKubectl(drain, pod) : message;
    if (refusal === undefined) continue;
    if (isTypha(pod)) targets.delete(pod.uid);
    else refusals.set(pod.uid, { message: refusal, at: Date.now() });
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

/** Longer than a change of the leader takes with the default lease of 15 s. */
const leaderSeconds = 30;

/**
 * Waits until a controller manager renews its Lease. After the restart of the leader there is none for a while, and an
 * evicted pod would stay an endpoint of its Services until it has exited. Without leader election, nobody renews
 * the Lease, which may remain from before.
 */
const awaitControllerManager = ({ api }: Drain): Script => sh`${defineKubectl(api)}
last_renewal() {
  k -n kube-system get lease kube-controller-manager --ignore-not-found -o 'jsonpath={.spec.renewTime}' 2>/dev/null
}
is_election_off() {
  k -n kube-system get pods -l component=kube-controller-manager -o 'jsonpath={.items[*].spec.containers[*].command}' 2>/dev/null |
    grep -q -e '--leader-elect=[0fF]'
}
if first=$(last_renewal) && [ -n "$first" ] && ! is_election_off; then
  ${poll(sh`now=$(last_renewal) && [ "$now" != "$first" ]`, { seconds: leaderSeconds })} || :
fi`;

function describePod(pod: PodSummary, { refusals }: Evictions): string {
  const running = isUnmanaged(pod) ? 'still running, without a controller' : 'still running';
  const state = pod.isTerminating ? describeTermination(pod) : (refusals.get(pod.uid)?.message ?? running);
  return `${qualifiedName(pod)} (${state})`;
}

function suggestFix(drain: Drain, pod: PodSummary): string {
  if (pod.isTerminating) return 'check the logs and finalizers of the terminating pods';
  if (mayEvict(drain, pod))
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
    const blocking = pod.isTerminating ? [] : findBlockingBudgets(pod, budgets).map(qualifiedName);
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
