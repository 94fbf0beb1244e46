// Finds, before a run changes anything, what would make the drain of a Node fail.

import type { Context, Diagnostic, Probe } from '../../lib/index.ts';
import { groupBy, problemIf, runState } from '../../lib/internal.ts';
import { type AdmissionPolicy, checkAdmission } from '../api/admission.ts';
import { readWebhookServices, type WebhookService } from '../api/extensions.ts';
import type { ApiServer } from '../api/kubectl.ts';
import type { Workload } from '../api/replacement-pods.ts';
import type { SharedHandle } from '../api/shared-reads.ts';
import { type ControlPlaneAccess, hostApiServer } from '../control-plane/nodes.ts';
import { type Budgets, budgetsProbe, findBlockingBudgets, findBudgets } from './budgets.ts';
import { isOnlyNode } from './only-node.ts';
import {
  describeTermination,
  isBuiltIn,
  isTypha,
  isUnmanaged,
  type PodSummary,
  qualifiedName,
  workloadName,
} from './pods.ts';
import { drainStateProbe } from './state.ts';
import { surveyNode } from './survey.ts';

export interface DrainPolicy extends AdmissionPolicy {
  /** The drain deletes pods that have no controller. */
  readonly deleteUnmanagedPods: boolean;
}

export interface DrainObstacles {
  /** The reasons to refuse the run. */
  readonly problems: readonly Diagnostic[];
  /** What blocks the drain now, but may be gone when it starts. */
  readonly notes: readonly string[];
  /** The pods that the drain would evict. */
  readonly pods: readonly PodSummary[];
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
  return listObstacles(read, { node, api, pods: state?.pods ?? [] }, policy);
}

async function listObstacles(read: Read, { node, api, pods }: Drain, policy: DrainPolicy): Promise<DrainObstacles> {
  if (pods.length === 0) return { problems: [], notes: [], pods };
  const budgets: Budgets = (await read(budgetsProbe(api))) ?? new Map();
  const overdue = pods
    .filter(isOverdue)
    .map(
      (pod) =>
        `${qualifiedName(pod)} is still ${describeTermination(pod)}: the drain of ${node} will fail unless it stops`,
    );
  const notes = [...new Set(pods.flatMap((pod) => describeBudgets(node, pod, budgets))), ...overdue];
  return { problems: checkUnmanagedPods(node, pods, policy), notes, pods };
}

/** A kubelet needs a moment after the grace period, and clocks differ. */
const overdueMs = 300_000;

const isOverdue = ({ graceEnd = '' }: PodSummary): boolean => Date.now() - Date.parse(graceEnd) > overdueMs;

/** Every drain depends on cluster DNS, whose pods may move to the Node before its turn comes. */
export const clusterDns: Workload = { kind: 'Deployment', namespace: 'kube-system', name: 'coredns' };

/**
 * `findDrainObstacles` for the host of a role, through the control-plane node `via`. It also calls
 * `checkDrainAdmission`. The only Node is not drained. In a large run, all hosts use one survey of the cluster.
 */
export async function checkDrain(
  context: Context,
  via: SharedHandle,
  vars: ControlPlaneAccess & DrainPolicy,
): Promise<readonly Diagnostic[]> {
  if (await isOnlyNode(context, via, vars)) return [];
  const api = hostApiServer(via.host, vars);
  const { host, note } = context;
  const surveyed = via.isLargeRun === true ? await surveyNode(via.read, api, host.name) : undefined;
  const { problems, notes, pods } =
    surveyed === undefined
      ? await findDrainObstacles(via.read, host.name, api, vars)
      : await listObstacles(via.read, { node: host.name, api, pods: surveyed.pods }, vars);
  const drain = {
    node: host.name,
    api,
    pods,
    ...(surveyed && { isAdmitted: surveyed.isAdmitted, cordon: via.host.name }),
  };
  for (const text of notes) note(text);
  return [...problems, ...(await checkDrainAdmission({ read: via.read, note }, drain, vars))];
}

interface Drain {
  readonly node: string;
  readonly api: ApiServer;
  readonly pods: readonly PodSummary[];
  /** Selects the pods that need no further dry run. */
  readonly isAdmitted?: (pod: PodSummary) => boolean;
  /** The Node whose cordon is tried, if one stands for all. */
  readonly cordon?: string;
}

/** Checks that the API server admits the cordon, the evictions and the new pods. `read` runs on the node of `api`. */
export async function checkDrainAdmission(
  context: Pick<Context, 'read' | 'note'>,
  { node, api, pods, isAdmitted, cordon = node }: Drain,
  { ignoreAdmissionErrors }: AdmissionPolicy,
): Promise<readonly Diagnostic[]> {
  const webhooks = pods.length === 0 ? [] : await readWebhookServices(context.read, api);
  for (const text of describeLostWebhooks(node, pods, webhooks)) context.note(text);
  const untried = pods.filter((pod) => isAdmitted?.(pod) !== true);
  const running = untried.filter(({ isPending, isTerminating }) => !isPending && !isTerminating);
  const byController = groupBy(running, (pod) => (pod.controller ? workloadName(pod.controller) : qualifiedName(pod)));
  return checkAdmission(context, {
    api,
    updates: [{ kind: 'Node', name: cordon, patch: { spec: { unschedulable: true } } }],
    workloads: [clusterDns, ...untried.flatMap(toWorkload)],
    evictions: [...byController.values()].flatMap((replicas) => replicas.slice(0, 1)),
    ignoreAdmissionErrors,
  });
}

/** A pod that another pod owns is not a static pod. */
const toWorkload = ({ controller, isTerminating }: PodSummary): readonly Workload[] =>
  controller === undefined || controller.kind === 'Pod' || isTerminating ? [] : [controller];

function describeLostWebhooks(
  node: string,
  pods: readonly PodSummary[],
  webhooks: readonly WebhookService[],
): readonly string[] {
  const evicted = new Set(pods.map(qualifiedName));
  return webhooks
    .filter(({ endpoints }) => endpoints.length > 0 && endpoints.every((pod) => evicted.has(pod)))
    .map(
      ({ description, service }) =>
        `the drain of ${node} evicts every endpoint of ${description}, which fails closed: the requests that it matches fail until ${service} has a pod again. If it matches its own pods, they cannot return, so add a replica on another node`,
    );
}

/** Reports the pods that a drain would have to delete for good. It waits for those that can end. */
export function checkUnmanagedPods(
  node: string,
  pods: readonly PodSummary[],
  { deleteUnmanagedPods }: DrainPolicy,
): readonly Diagnostic[] {
  const lasting = pods.filter((pod) => isUnmanaged(pod) && !pod.canEnd && !pod.isTerminating);
  return problemIf(lasting.length > 0 && !deleteUnmanagedPods, {
    message: `${node} has pods without a controller: ${lasting.map(qualifiedName).join(', ')}`,
    fix: 'delete the pods, move them to a Deployment, or set drain.deleteUnmanagedPods: true (for remove: --delete-unmanaged-pods)',
  });
}

/** The Node that gives each note about an operator, which would be the same on every storage node. */
const getReportingNodes = runState(() => new Map<string, string>());

/**
 * Describes the budgets that keep a pod on its Node, by the API server's rules in pkg/registry/core/pod/storage/eviction.go.
 * A closed budget is no reason to refuse a run: people and operators open it while the drain waits.
 */
function describeBudgets(node: string, pod: PodSummary, all: Budgets): readonly string[] {
  if (pod.isPending || pod.isTerminating || pod.canEnd || isTypha(pod)) return [];
  const budgets = findBudgets(pod, all);
  if (budgets.length > 1) {
    const names = budgets.map(qualifiedName).join(', ');
    return [`the drain of ${node} will fail while several PodDisruptionBudgets select ${qualifiedName(pod)}: ${names}`];
  }
  const [budget] = findBlockingBudgets(pod, all);
  if (budget === undefined) return [];
  if (pod.controller !== undefined && !isBuiltIn(pod.controller)) {
    const text = `PodDisruptionBudgets protect the ${pod.controller.kind} pods in ${pod.namespace}: each drain waits until their operator allows the eviction`;
    return getReportingNodes().getOrInsertComputed(text, () => node) === node ? [text] : [];
  }
  return [
    budget.needsAllPods
      ? `PodDisruptionBudget ${qualifiedName(budget)} needs all of its pods: the drain of ${node} will wait until you or an operator add a replica, relax the budget or move the pod`
      : `PodDisruptionBudget ${qualifiedName(budget)} currently allows no disruption: the drain of ${node} will wait for it`,
  ];
}
