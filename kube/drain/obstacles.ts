// Finds, before a run changes anything, what would make the drain of a Node fail.

import type { Context, Diagnostic, HostHandle, Probe } from '../../lib/index.ts';
import { sh } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';
import { type ApiServer, apiProbe } from '../api/kubectl.ts';
import { type ControlPlaneAccess, hostApiServer } from '../control-plane/nodes.ts';
import { isOnlyNode } from './only-node.ts';
import type { Budget, PodSummary } from './state.ts';
import { drainStateProbe, findBlockingBudgets, parseLabels, qualifiedName, selectsPod } from './state.ts';

export interface DrainPolicy {
  /** The drain deletes pods that have no controller. */
  readonly deleteUnmanagedPods: boolean;
  /** Something will open the budgets that block the drain, so they are no reason to refuse the run. */
  readonly allowBlockingBudgets?: boolean | undefined;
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

  const blocked: Diagnostic[] = [];
  const closed = new Set<string>();
  for (const pod of state.pods) {
    const budgets = policy.allowBlockingBudgets ? [] : await findLastingBudgets(read, api, pod, state.budgets);
    const problem = checkEviction(node, pod, budgets);
    if (problem !== undefined) blocked.push(problem);
    else for (const budget of findBlockingBudgets(pod, state.budgets)) closed.add(qualifiedName(budget));
  }

  return {
    problems: [...problemIf(lasting.length > 0, describeUnmanagedPods(node, lasting)), ...blocked],
    notes: [
      ...ending.map((pod) => `${qualifiedName(pod)} has no controller: it must end before the drain of ${node}`),
      ...[...closed].map(
        (name) => `PodDisruptionBudget ${name} currently allows no disruption: the drain of ${node} will wait for it`,
      ),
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

/** Follows the API server's rules in pkg/registry/core/pod/storage/eviction.go. */
function checkEviction(node: string, pod: PodSummary, budgets: readonly Budget[]): Diagnostic | undefined {
  const names = budgets.map(qualifiedName).join(', ');
  const override = 'if something else will let the pod go during the run, add -e drain.allowBlockingBudgets=true';
  if (budgets.length > 1) {
    return {
      message: `${node} cannot be drained: Kubernetes does not evict ${qualifiedName(pod)}, which has several PodDisruptionBudgets: ${names}`,
      fix: `make only one of them select the pod; ${override}`,
    };
  }
  // A pod that is not Ready can be exempt from its budget.
  if (!pod.isReady || !budgets.some(({ allowed, needsAllPods }) => allowed === 0 && needsAllPods)) return undefined;
  return {
    message: `${node} cannot be drained: PodDisruptionBudget ${names} needs all of its pods, so it never allows the eviction of ${qualifiedName(pod)}`,
    fix: `add a replica, or relax the budget; ${override}`,
  };
}

/**
 * Returns the budgets that will still select the pod when its Node is cordoned. Operators of databases and storage react to
 * a cordon: they change their own budget, delete their own pod, or move a label such as that of the primary to another pod.
 */
async function findLastingBudgets(
  read: Read,
  api: ApiServer,
  pod: PodSummary,
  all: readonly Budget[],
): Promise<readonly Budget[]> {
  const { namespace, controller = '', isPending, isTerminating } = pod;
  if (isPending || isTerminating || !/^(?:ReplicaSet|StatefulSet|ReplicationController)\//.test(controller)) return [];
  const budgets = all.filter((budget) => !budget.hasOwner && selectsPod(budget, pod));
  // Most pods need no further request.
  if (budgets.length < 2 && !budgets.some(({ needsAllPods }) => needsAllPods)) return [];
  const labels = (await read(templateLabelsProbe(api, namespace, controller))) ?? {};
  return budgets.filter((budget) => selectsPod(budget, { namespace, labels }));
}

const templateLabelsProbe = (api: ApiServer, namespace: string, controller: string): Probe<PodSummary['labels']> =>
  apiProbe(
    'template-labels',
    api,
    sh`k -n ${namespace} get ${controller} --ignore-not-found -o 'jsonpath={.spec.template.metadata.labels}'`,
    (text) => parseLabels(text.trim()),
  );
