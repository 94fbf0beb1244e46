import {
  type Change,
  type Probe,
  precondition,
  type Resource,
  refused,
  type Script,
  sh,
  type Writer,
} from '../../lib/index.ts';
import { groupBy, poll } from '../../lib/internal.ts';
import { explain } from '../api/explain.ts';
import { type ApiServer, defineKubectl } from '../api/kubectl.ts';
import { cordonNode, uncordonNode } from './cordon.ts';
import { recordWorkloads } from './gate.ts';
import { describeUnmanagedPods } from './obstacles.ts';
import type { Budget, DrainState, NodePods, PodSummary } from './state.ts';
import {
  describeTermination,
  drainStateProbe,
  findBlockingBudgets,
  isExhaustedTyphaBudget,
  isUnmanaged,
  qualifiedName,
  typhaLabel,
} from './state.ts';

export interface DrainOptions {
  /** The reason recorded in the cordon annotation, such as `upgrade to 1.32.13`. */
  readonly why: string;
  /** How long to wait for PodDisruptionBudgets and terminating pods. */
  readonly seconds: number;
  /** Also delete pods that have no controller. Otherwise they block the drain. */
  readonly deleteUnmanagedPods: boolean;
  /** Records the evicted workloads for `passedGate`. */
  readonly gate?: boolean | undefined;
}

/**
 * Cordons a Node and evicts its pods, honoring PodDisruptionBudgets. Runs on the control-plane node `via`. The cordon
 * annotation lets a later run resume; `uncordonedNode` removes it.
 * @throws Refused on timeout, naming the remaining pods and their budgets, after uncordoning the Node
 */
export function drainedNode(node: string, via: ApiServer, options: DrainOptions): Resource<DrainState> {
  return {
    kind: 'drain',
    // A disruption budget may block this drain until another node has been uncordoned through the same host.
    concurrent: true,
    id: node,
    ...guardUnmanagedPods(node, via, options),
    diff: (state) => planChanges(state, options),
    async apply(host, state) {
      if (state === undefined) return;
      if (options.gate) await host.run(recordWorkloads(node, via), { what: `record the workloads of ${node}` });
      if (!state.unschedulable) await cordonNode(host, node, options.why, via);
      const failure = await evict(host, node, via, options, state);
      if (failure === undefined) return;
      if (!state.unschedulable || state.lease !== undefined) await uncordonNode(host, node, via);
      throw failure;
    },
  };
}

/**
 * Checks up front that a drain would lose no pods.
 * @throws Refused if the Node has pods without a controller
 */
export const drainPrecondition = (
  node: string,
  via: ApiServer,
  options: Pick<DrainOptions, 'deleteUnmanagedPods'>,
): Resource<DrainState> => precondition('drainable', node, guardUnmanagedPods(node, via, options));

interface DrainPreview {
  /** Pods without a controller, such as `default/debug`. */
  readonly alone: readonly string[];
  /** PodDisruptionBudgets that currently allow no disruption. */
  readonly closed: readonly string[];
}

/** Reports what would block a drain of the Node. Runs on a control-plane node. */
export function drainPreviewProbe(node: string, via: ApiServer): Probe<DrainPreview> {
  const probe = drainStateProbe(node, via);
  return {
    script: probe.script,
    parse(out) {
      const { pods, budgets } = probe.parse(out) ?? { pods: [], budgets: [] };
      const blocking = new Set(pods.flatMap((pod) => findBlockingBudgets(pod, budgets)).map(qualifiedName));
      return { alone: pods.filter(isUnmanaged).map(qualifiedName), closed: [...blocking] };
    },
  };
}

const guardUnmanagedPods = (
  node: string,
  via: ApiServer,
  { deleteUnmanagedPods }: Pick<DrainOptions, 'deleteUnmanagedPods'>,
) => ({
  probe: drainStateProbe(node, via),
  refuse(state: DrainState) {
    if (deleteUnmanagedPods || state === undefined || state.unmanaged.length === 0) return undefined;
    const { message, fix } = describeUnmanagedPods(node, state.unmanaged);
    return refused(message, { fix });
  },
});

function planChanges(state: DrainState, { why, seconds }: DrainOptions): readonly Change[] {
  if (state === undefined) return [];
  return [
    ...(state.unschedulable ? [] : [{ path: 'cordon', to: why }]),
    ...state.pods.map((pod) => ({
      path: 'pod',
      from: qualifiedName(pod),
      to: describeEviction(pod, state.budgets, seconds),
    })),
  ];
}

function describeEviction(pod: PodSummary, budgets: readonly Budget[], seconds: number): string {
  if (isUnmanaged(pod)) return 'deleted permanently (no controller)';
  const blocking = findBlockingBudgets(pod, budgets);
  const condition = blocking.length === 0 ? '' : ` once ${blocking.map(qualifiedName).join(', ')} allows it`;
  const { hasEmptyDir, graceSeconds = 0 } = pod;
  const delay =
    graceSeconds > seconds ? `; it may take ${graceSeconds} s to stop, and the drain waits ${seconds} s` : '';
  return `evicted${condition}${hasEmptyDir ? ', which deletes its emptyDir data' : ''}${delay}`;
}

/** Longer than a change of the leader takes with the default lease of 15 s. */
const leaderSeconds = 30;

/**
 * Waits until a controller manager renews its Lease. After the restart of the leader there is none for a while, and an
 * evicted pod would stay an endpoint of its Services until it has exited. Without leader election, nobody renews
 * the Lease, which may remain from before.
 */
const awaitControllerManager = (): Script => sh`last_renewal() {
  k -n kube-system get lease kube-controller-manager --ignore-not-found -o 'jsonpath={.spec.renewTime}' 2>/dev/null
}
is_election_off() {
  k -n kube-system get pods -l component=kube-controller-manager -o 'jsonpath={.items[*].spec.containers[*].command}' 2>/dev/null |
    grep -q -e '--leader-elect=[0fF]'
}
if first=$(last_renewal) && [ -n "$first" ] && ! is_election_off; then
  ${poll(sh`now=$(last_renewal) && [ "$now" != "$first" ]`, { seconds: leaderSeconds })} || :
fi`;

/** Returns the flag that leaves Calico's Typha on the Node while its budget is exhausted. */
const selectPods = (budgets: readonly Budget[]): readonly string[] =>
  budgets.some(isExhaustedTyphaBudget) ? [`--pod-selector=${typhaLabel.key}!=${typhaLabel.value}`] : [];

/** Returns the error to throw if pods remain, or undefined if the Node is drained. */
async function evict(
  host: Writer,
  node: string,
  via: ApiServer,
  { seconds, deleteUnmanagedPods }: DrainOptions,
  before: NodePods,
) {
  // kubectl retries every 5 s while a budget blocks an eviction, until its own timeout. It would also spend that time on
  // a pod that has stopped long ago, and that only a finalizer keeps.
  const drain = sh`${defineKubectl(via, seconds + 30)}
${awaitControllerManager()}
k drain ${node} --ignore-daemonsets --delete-emptydir-data ${selectPods(before.budgets)} ${deleteUnmanagedPods ? ['--force'] : []} --timeout=${`${seconds}s`} --skip-wait-for-delete-timeout=${seconds}`;
  const { code, stderr } = await host.run(drain, {
    what: `drain ${node}`,
    timeout: leaderSeconds + seconds + 60,
    okCodes: [0, 1, 124],
  });
  // A pod for which kubectl has not waited may still be running.
  if (code === 0 && !before.pods.some(({ isTerminating }) => isTerminating)) return undefined;
  const probe = drainStateProbe(node, via);
  const state = probe.parse((await host.run(probe.script, { what: `list the pods of ${node}` })).stdout);
  // kubectl may have timed out on pods that tolerate the cordon and were scheduled here again.
  if (state === undefined || state.pods.length === 0) return undefined;
  const output = [stderr.toString('utf8').trim()];
  for (const [namespace, pods] of groupBy(state.pods, (pod) => pod.namespace))
    output.push(...(await explain(host, via, { namespace, names: pods.map(({ name }) => name) })));
  return drainFailedError(node, state, output.join('\n'));
}

function drainFailedError(node: string, { pods, budgets }: NonNullable<DrainState>, stderr: string) {
  const remaining = pods.map((pod) => {
    if (pod.isTerminating) return `${qualifiedName(pod)} (${describeTermination(pod)})`;
    const blocking = findBlockingBudgets(pod, budgets).map((budget) => `PodDisruptionBudget ${qualifiedName(budget)}`);
    return blocking.length === 0 ? qualifiedName(pod) : `${qualifiedName(pod)} (blocked by ${blocking.join(', ')})`;
  });
  return refused(`${node} could not be drained; remaining pods: ${remaining.join(', ')}`, {
    touched: true,
    said: stderr.trim().split('\n').slice(-20).join('\n'),
    fix: 'add Ready replicas if a budget allows no disruption, or check the logs of pods that do not terminate. For a long grace period, raise drain.seconds (for remove: --wait). The Node is schedulable again, unless it had been cordoned outside konverge',
  });
}
