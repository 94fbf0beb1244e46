import { z } from 'zod';
import { type Change, type Probe, precondition, type Resource, refused, sh, type Writer } from '../../lib/index.ts';
import { sections } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl } from '../api/kubectl.ts';
import { type Cordon, cordonNode, parseCordon, printCordon, uncordonNode } from './cordon.ts';
import { recordWorkloads } from './gate.ts';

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

/** The cordon state and pods of a Node, or undefined if the Node does not exist. */
type DrainState =
  | (Cordon & {
      /** The pods that a drain must evict. */
      readonly pods: readonly PodSummary[];
      readonly budgets: readonly Budget[];
    })
  | undefined;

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
    diff: (state) => planChanges(state, options.why),
    async apply(host, state) {
      if (state === undefined) return;
      if (options.gate) await host.run(recordWorkloads(node, via), { what: `record the workloads of ${node}` });
      if (!state.unschedulable) await cordonNode(host, node, options.why, via);
      const failure = await evict(host, node, via, options);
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
    const unmanaged = deleteUnmanagedPods ? [] : (state?.pods.filter(isUnmanaged) ?? []);
    if (unmanaged.length === 0) return undefined;
    return refused(`${node} has pods without a controller: ${unmanaged.map(qualifiedName).join(', ')}`, {
      fix: 'delete the pods, move them to a Deployment, or set drain.deleteUnmanagedPods: true (for remove: --delete-unmanaged-pods)',
    });
  },
});

function drainStateProbe(node: string, via: ApiServer): Probe<DrainState> {
  const scripts = {
    cordon: sh`${defineKubectl(via)}
node=$(${printCordon(node)}) || exit 1
[ -n "$node" ] || exit 0
printf %s "$node"`,
    pods: sh`k get pods --all-namespaces --field-selector spec.nodeName=${node} -o ${podsTemplate} || exit 1`,
    budgets: sh`k get poddisruptionbudgets --all-namespaces -o ${budgetsTemplate} || exit 1`,
  };
  return sections('drain-state', scripts, (output) => {
    if (output('cordon') === '') return undefined;
    const pods = output('pods').split('\n').filter(Boolean).map(parsePod).filter(needsEviction);
    const budgets = output('budgets').split('\n').filter(Boolean).map(parseBudget);
    return { ...parseCordon(output('cordon')), pods, budgets };
  });
}

function planChanges(state: DrainState, why: string): readonly Change[] {
  if (state === undefined) return [];
  return [
    ...(state.unschedulable ? [] : [{ path: 'cordon', to: why }]),
    ...state.pods.map((pod) => ({ path: 'pod', from: qualifiedName(pod), to: describeEviction(pod, state.budgets) })),
  ];
}

function describeEviction(pod: PodSummary, budgets: readonly Budget[]): string {
  if (isUnmanaged(pod)) return 'deleted permanently (no controller)';
  const blocking = findBlockingBudgets(pod, budgets);
  return blocking.length === 0 ? 'evicted' : `evicted once ${blocking.map(qualifiedName).join(', ')} allows it`;
}

/** Returns the error to throw if pods remain, or undefined if the Node is drained. */
async function evict(host: Writer, node: string, via: ApiServer, { seconds, deleteUnmanagedPods }: DrainOptions) {
  // kubectl retries every 5 s while a budget blocks an eviction, until its own timeout.
  const drain = sh`${defineKubectl(via, seconds + 30)}
k drain ${node} --ignore-daemonsets --delete-emptydir-data ${deleteUnmanagedPods ? ['--force'] : []} --timeout=${`${seconds}s`}`;
  const { code, stderr } = await host.run(drain, {
    what: `drain ${node}`,
    timeout: seconds + 60,
    okCodes: [0, 1, 124],
  });
  if (code === 0) return undefined;
  const probe = drainStateProbe(node, via);
  const state = probe.parse((await host.run(probe.script, { what: `list the pods of ${node}` })).stdout);
  // kubectl may have timed out on pods that tolerate the cordon and were scheduled here again.
  if (state === undefined || state.pods.length === 0) return undefined;
  return drainFailedError(node, state, stderr.toString('utf8'));
}

function drainFailedError(node: string, { pods, budgets }: NonNullable<DrainState>, stderr: string) {
  const remaining = pods.map((pod) => {
    const blocking = findBlockingBudgets(pod, budgets).map((budget) => `PodDisruptionBudget ${qualifiedName(budget)}`);
    return blocking.length === 0 ? qualifiedName(pod) : `${qualifiedName(pod)} (blocked by ${blocking.join(', ')})`;
  });
  return refused(`${node} could not be drained; remaining pods: ${remaining.join(', ')}`, {
    touched: true,
    said: stderr.trim().split('\n').slice(-20).join('\n'),
    fix: 'add Ready replicas if a budget allows no disruption, or check the logs of pods that do not terminate. The Node is schedulable again, unless it had been cordoned outside konverge',
  });
}

const qualifiedName = ({ namespace, name }: { readonly namespace: string; readonly name: string }): string =>
  `${namespace}/${name}`;

/** A pod on a Node that is to be drained. */
export interface PodSummary {
  readonly namespace: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Owner kinds, such as `ReplicaSet` or `DaemonSet`. The owner of a static pod is its `Node`. */
  readonly owners: readonly string[];
  readonly finished: boolean;
  /** Whether it can be scheduled on a cordoned Node. */
  readonly toleratesCordon: boolean;
}

const tolerations = z.array(
  z.object({ key: z.string().optional(), operator: z.string().optional(), effect: z.string().optional() }),
);
const labelsSchema = z.record(z.string(), z.string());

const fields = [
  '{.metadata.namespace}',
  '{.metadata.name}',
  '{.status.phase}',
  '{.metadata.ownerReferences[*].kind}',
  '{.spec.tolerations}',
  '{.metadata.labels}',
];

/** JSONPath template that prints one tab-separated line per pod. */
export const podsTemplate = `jsonpath={range .items[*]}${fields.join('{"\\t"}')}{"\\n"}{end}`;

export function parsePod(line: string): PodSummary {
  const [namespace = '', name = '', phase = '', owners = '', tolerationsJson = '', labelsJson = ''] = line.split('\t');
  return {
    namespace,
    name,
    labels: labelsJson === '' ? {} : labelsSchema.parse(JSON.parse(labelsJson)),
    owners: owners.split(' ').filter((kind) => kind !== ''),
    finished: phase === 'Succeeded' || phase === 'Failed',
    toleratesCordon: tolerationsJson !== '' && tolerations.parse(JSON.parse(tolerationsJson)).some(matchesCordonTaint),
  };
}

// A cordon adds the taint node.kubernetes.io/unschedulable:NoSchedule, which has no value.
const matchesCordonTaint = ({ key, effect }: z.output<typeof tolerations>[number]): boolean =>
  (key === undefined || key === 'node.kubernetes.io/unschedulable') &&
  (effect === undefined || effect === 'NoSchedule');

/**
 * Whether a drain must evict the pod. DaemonSet pods and static pods belong to the Node, and a pod that tolerates the
 * cordon may be scheduled there again immediately.
 */
const needsEviction = ({ owners, finished, toleratesCordon }: PodSummary): boolean =>
  !finished && !toleratesCordon && !owners.includes('DaemonSet') && !owners.includes('Node');

/** Whether the pod has no controller that would recreate it. */
const isUnmanaged = ({ owners }: PodSummary): boolean => owners.length === 0;

/** A PodDisruptionBudget. */
export interface Budget {
  readonly namespace: string;
  readonly name: string;
  /** The number of disruptions currently allowed. */
  readonly allowed: number;
  readonly selector: Selector | undefined;
}

const selectorSchema = z.object({
  matchLabels: labelsSchema.default({}),
  matchExpressions: z
    .array(z.object({ key: z.string(), operator: z.string(), values: z.array(z.string()).default([]) }))
    .default([]),
});
type Selector = z.output<typeof selectorSchema>;

/** JSONPath template that prints one tab-separated line per budget. */
const budgetsTemplate =
  'jsonpath={range .items[*]}{.metadata.namespace}{"\\t"}{.metadata.name}{"\\t"}{.status.disruptionsAllowed}{"\\t"}{.spec.selector}{"\\n"}{end}';

function parseBudget(line: string): Budget {
  const [namespace = '', name = '', allowed = '', selector = ''] = line.split('\t');
  return {
    namespace,
    name,
    allowed: Number(allowed),
    selector: selector === '' ? undefined : selectorSchema.parse(JSON.parse(selector)),
  };
}

/** Returns the budgets that currently block the eviction of a pod. */
const findBlockingBudgets = (pod: PodSummary, budgets: readonly Budget[]): readonly Budget[] =>
  budgets.filter(
    ({ namespace, allowed, selector }) =>
      allowed === 0 && namespace === pod.namespace && selector !== undefined && matchesSelector(selector, pod.labels),
  );

/** Evaluates a LabelSelector (meta/v1): all of its requirements must hold. */
export function matchesSelector({ matchLabels, matchExpressions }: Selector, labels: PodSummary['labels']): boolean {
  const requirements = Object.entries(matchLabels).map(([key, value]) => ({ key, operator: 'In', values: [value] }));
  return [...requirements, ...matchExpressions].every(({ key, operator, values }) => {
    const value = labels[key];
    switch (operator) {
      case 'In':
        return value !== undefined && values.includes(value);
      case 'NotIn':
        return value === undefined || !values.includes(value);
      case 'Exists':
        return value !== undefined;
      default:
        return value === undefined;
    }
  });
}
