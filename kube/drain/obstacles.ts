// Finds, before a run changes anything, what would make the drain of a Node fail.

import type { Context, Diagnostic, HostHandle, Probe } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { type ControlPlaneAccess, hostApiServer } from '../control-plane/nodes.ts';
import { isOnlyNode } from './only-node.ts';
import type { Budget, PodSummary } from './state.ts';
import { drainStateProbe, findBlockingBudgets, qualifiedName, selectsPod } from './state.ts';

export interface DrainPolicy {
  /** The drain deletes pods that have no controller. */
  readonly deleteUnmanagedPods: boolean;
  /** A pod without a controller is no reason to refuse the run if it may have ended when the drain starts. */
  readonly allowEndingPods?: boolean | undefined;
}

export interface DrainObstacles {
  /** The reasons to refuse the run. */
  readonly problems: readonly Diagnostic[];
  /** What blocks the drain now, but may be gone when it starts. */
  readonly notes: readonly string[];
}

/** Runs a probe on the control-plane node of `api`. The result is undefined if that node is unreachable. */
type Read = <State>(probe: Probe<State>) => Promise<State | undefined>;

/** Reads what would stop the drain of a Node. It changes nothing, and a Node that does not exist has no obstacles. */
export async function findDrainObstacles(
  read: Read,
  node: string,
  api: ApiServer,
  policy: DrainPolicy,
): Promise<DrainObstacles> {
  const state = await read(drainStateProbe(node, api));
  if (state === undefined) return { problems: [], notes: [] };

  const unmanaged = policy.deleteUnmanagedPods ? [] : state.unmanaged;
  const ending = unmanaged.filter(({ isTerminating, mayEnd }) => isTerminating || (mayEnd && policy.allowEndingPods));
  const lasting = unmanaged.filter((pod) => !ending.includes(pod));

  return {
    problems: problemIf(lasting.length > 0, describeUnmanagedPods(node, lasting)),
    notes: [
      ...ending.map((pod) => `${qualifiedName(pod)} has no controller: it must end before the drain of ${node}`),
      ...new Set(state.pods.flatMap((pod) => describeBudgets(node, pod, state.budgets))),
    ],
  };
}

/** `findDrainObstacles` for the host of a role, through the control-plane node `via`. The only Node is not drained. */
export async function checkDrain(
  context: Context,
  via: HostHandle,
  vars: ControlPlaneAccess & DrainPolicy,
): Promise<readonly Diagnostic[]> {
  if (await isOnlyNode(context, via, vars)) return [];
  const api = hostApiServer(via.host, vars);
  const { problems, notes } = await findDrainObstacles(via.read, context.host.name, api, vars);
  for (const note of notes) context.note(note);
  return problems;
}

export const describeUnmanagedPods = (node: string, pods: readonly PodSummary[]): Diagnostic => ({
  message: `${node} has pods without a controller: ${pods.map(qualifiedName).join(', ')}`,
  fix: 'delete the pods, move them to a Deployment, or set drain.deleteUnmanagedPods: true (for remove: --delete-unmanaged-pods)',
});

/**
 * Describes the budgets that keep a pod on its Node, by the API server's rules in pkg/registry/core/pod/storage/eviction.go.
 * None is a reason to refuse a run: people and operators open a budget, or delete the pod, while the drain waits.
 */
function describeBudgets(node: string, pod: PodSummary, all: readonly Budget[]): readonly string[] {
  if (pod.isPending || pod.isTerminating) return [];
  const budgets = all.filter((budget) => selectsPod(budget, pod));
  if (budgets.length > 1) {
    const names = budgets.map(qualifiedName).join(', ');
    return [`the drain of ${node} will fail while several PodDisruptionBudgets select ${qualifiedName(pod)}: ${names}`];
  }
  return findBlockingBudgets(pod, budgets).map((budget) =>
    budget.needsAllPods
      ? `PodDisruptionBudget ${qualifiedName(budget)} needs all of its pods: the drain of ${node} will time out, unless a replica is added, the budget is relaxed or the pod is deleted`
      : `PodDisruptionBudget ${qualifiedName(budget)} currently allows no disruption: the drain of ${node} will wait for it`,
  );
}
