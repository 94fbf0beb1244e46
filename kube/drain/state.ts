// Reads the pods of a Node, and the PodDisruptionBudgets that may keep them there.

import { z } from 'zod';
import { lines, type Probe, type Script, sh } from '../../lib/index.ts';
import { groupBy, memoizeWeakly, named, sections } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl } from '../api/kubectl.ts';
import { type Cordon, parseCordon, printCordon } from './cordon.ts';

export interface NodePods {
  /** The pods that a drain must evict. */
  readonly pods: readonly PodSummary[];
  /** The pods without a controller, because of which kubectl would evict none of `pods`. */
  readonly unmanaged: readonly PodSummary[];
  /** The pods that tolerate the cordon. kubectl also evicts them, but a drain succeeds if they remain or return. */
  readonly tolerating: readonly PodSummary[];
  readonly budgets: readonly Budget[];
}

/** The cordon state and pods of a Node, or undefined if the Node does not exist. */
export type DrainState = (Cordon & NodePods) | undefined;

export function drainStateProbe(node: string, via: ApiServer): Probe<DrainState> {
  const scripts = {
    cordon: sh`${defineKubectl(via)}
node=$(${printCordon(node)}) || exit 1
[ -n "$node" ] || exit 0
printf %s "$node"`,
    pods: sh`k get pods --all-namespaces --field-selector spec.nodeName=${node} -o ${toTemplate(podFields)} || exit 1`,
    budgets: listBudgets(),
  };
  return sections('drain-state', scripts, (output) => {
    if (output('cordon') === '') return undefined;
    const pods = parseNodePods(output('pods').split('\n').filter(Boolean));
    return { ...parseCordon(output('cordon')), ...pods, budgets: parseBudgets(output('budgets')) };
  });
}

/** Parses one line of `podFields` for each pod of a Node. */
export function parseNodePods(podLines: readonly string[]): Omit<NodePods, 'budgets'> {
  const drainable = podLines.map(parsePod).filter(isDrainable);
  // A pod that tolerates the cordon may be scheduled there again immediately.
  const pods = drainable.filter(({ toleratesCordon }) => !toleratesCordon);
  const tolerating = drainable.filter(({ toleratesCordon }) => toleratesCordon);
  return { pods, unmanaged: pods.length === 0 ? [] : drainable.filter(isUnmanaged), tolerating };
}

const listBudgets = (): Script =>
  sh`k get poddisruptionbudgets --all-namespaces -o ${toTemplate(budgetFields)} || exit 1`;

const parseBudgets = (text: string): readonly Budget[] => text.split('\n').filter(Boolean).map(parseBudget);

const groupBudgets = memoizeWeakly((out: Buffer) =>
  groupBy(parseBudgets(out.toString('utf8')), ({ namespace }) => namespace),
);

/** Reads the budgets of each namespace. */
export const budgetsProbe = (via: ApiServer): Probe<ReadonlyMap<string, readonly Budget[]>> => ({
  script: named('budgets', lines(defineKubectl(via), listBudgets())),
  parse: groupBudgets,
});

/** Returns a JSONPath template that prints one tab-separated line per object. */
const toTemplate = (fields: readonly string[]): string =>
  `jsonpath={range .items[*]}${fields.join('{"\\t"}')}{"\\n"}{end}`;

export const qualifiedName = ({ namespace, name }: { readonly namespace: string; readonly name: string }): string =>
  `${namespace}/${name}`;

/** A pod on a Node that is to be drained. */
export interface PodSummary {
  readonly namespace: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Owner kinds, such as `ReplicaSet` or `DaemonSet`. The owner of a static pod is its `Node`. */
  readonly owners: readonly string[];
  /** The owner that controls it, such as `ReplicaSet/web-5d4`. */
  readonly controller: string | undefined;
  readonly finished: boolean;
  readonly isPending: boolean;
  readonly isTerminating: boolean;
  /** Whether it may end by itself, because its containers are not restarted after they succeed or it has a deadline. */
  readonly mayEnd: boolean;
  /** Whether it can be scheduled on a cordoned Node. */
  readonly toleratesCordon: boolean;
  /** Whether it has an `emptyDir` volume, whose data an eviction deletes. */
  readonly hasEmptyDir?: boolean;
  /** How long its containers may take to stop. */
  readonly graceSeconds?: number;
  /** When the grace period of a terminating pod ends. */
  readonly graceEnd?: string;
  /** The pod is not deleted until their controllers remove them. */
  readonly finalizers?: string;
}

const tolerations = z.array(
  z.object({ key: z.string().optional(), operator: z.string().optional(), effect: z.string().optional() }),
);
const labelsSchema = z.record(z.string(), z.string());

const parseLabels = (json: string): PodSummary['labels'] => (json === '' ? {} : labelsSchema.parse(JSON.parse(json)));

const controllerReference = '.metadata.ownerReferences[?(@.controller==true)]';
const noController = '/';

/** `toLine` of survey.ts produces the same fields. */
const podFields = [
  '{.metadata.namespace}',
  '{.metadata.name}',
  '{.status.phase}',
  '{.metadata.ownerReferences[*].kind}',
  '{.spec.tolerations}',
  '{.metadata.labels}',
  `{${controllerReference}.kind}/{${controllerReference}.name}`,
  '{.metadata.deletionTimestamp}',
  '{.spec.restartPolicy}',
  '{.spec.activeDeadlineSeconds}',
  '{.spec.volumes[*].emptyDir}',
  '{.spec.terminationGracePeriodSeconds}',
  '{.metadata.finalizers[*]}',
];

function parsePod(line: string): PodSummary {
  const [namespace = '', name = '', phase = '', owners = '', tolerationsJson = '', labelsJson = '', ...rest] =
    line.split('\t');
  const [controller = owners, deleted = '', restartPolicy, deadline = '', emptyDirs = '', grace = '', finalizers = ''] =
    rest;
  return {
    namespace,
    name,
    labels: parseLabels(labelsJson),
    owners: owners.split(' ').filter((kind) => kind !== ''),
    controller: owners === '' || controller === noController ? undefined : controller,
    finished: phase === 'Succeeded' || phase === 'Failed',
    isPending: phase === 'Pending',
    isTerminating: deleted !== '',
    mayEnd: restartPolicy === 'Never' || restartPolicy === 'OnFailure' || deadline !== '',
    toleratesCordon: tolerationsJson !== '' && tolerations.parse(JSON.parse(tolerationsJson)).some(matchesCordonTaint),
    ...(emptyDirs !== '' && { hasEmptyDir: true }),
    ...(grace !== '' && { graceSeconds: Number(grace) }),
    ...(deleted !== '' && { graceEnd: deleted }),
    ...(finalizers !== '' && { finalizers }),
  };
}

// A cordon adds the taint node.kubernetes.io/unschedulable:NoSchedule, which has no value.
const matchesCordonTaint = ({ key, effect }: z.output<typeof tolerations>[number]): boolean =>
  (key === undefined || key === 'node.kubernetes.io/unschedulable') &&
  (effect === undefined || effect === 'NoSchedule');

/** Whether a drain tries to evict the pod. DaemonSet pods and static pods belong to the Node. */
const isDrainable = ({ owners, finished }: PodSummary): boolean =>
  !finished && !owners.includes('DaemonSet') && !owners.includes('Node');

/** Whether the pod has no controller that would recreate it. */
export const isUnmanaged = ({ controller }: PodSummary): boolean => controller === undefined;

/** Says why a terminating pod still exists. */
export const describeTermination = ({ graceEnd, finalizers }: PodSummary): string =>
  `terminating, with a grace period until ${graceEnd}${finalizers === undefined ? '' : ` and the finalizers ${finalizers}`}`;

/** A PodDisruptionBudget. */
export interface Budget {
  readonly namespace: string;
  readonly name: string;
  /** The number of disruptions currently allowed. */
  readonly allowed: number;
  readonly selector: Selector | undefined;
  /** Whether it allows no disruption even if all of its pods are healthy. */
  readonly needsAllPods: boolean;
}

const selectorSchema = z.object({
  matchLabels: labelsSchema.default({}),
  matchExpressions: z
    .array(z.object({ key: z.string(), operator: z.string(), values: z.array(z.string()).default([]) }))
    .default([]),
});
type Selector = z.output<typeof selectorSchema>;

const budgetFields = [
  '{.metadata.namespace}',
  '{.metadata.name}',
  '{.status.disruptionsAllowed}',
  '{.spec.selector}',
  '{.status.expectedPods}',
  '{.status.desiredHealthy}',
];

function parseBudget(line: string): Budget {
  const [namespace = '', name = '', allowed = '', selector = '', expected, desired] = line.split('\t');
  return {
    namespace,
    name,
    allowed: Number(allowed),
    selector: selector === '' ? undefined : selectorSchema.parse(JSON.parse(selector)),
    needsAllPods: Number(expected) > 0 && Number(desired) >= Number(expected),
  };
}

/** Whether the budget applies to a pod. */
export const selectsPod = ({ namespace, selector }: Budget, pod: PodSummary): boolean =>
  namespace === pod.namespace && selector !== undefined && matchesSelector(selector, pod.labels);

/** Returns the budgets that currently block the eviction of a pod. */
export const findBlockingBudgets = (pod: PodSummary, budgets: readonly Budget[]): readonly Budget[] =>
  budgets.filter((budget) => budget.allowed === 0 && selectsPod(budget, pod));

export const typhaLabel = { key: 'k8s-app', value: 'calico-typha' } as const;

/**
 * Whether this is the budget of Calico's Typha, and exhausted. A drain then leaves Typha on the Node: it tolerates every
 * taint, so its pod on a Node that is down is never replaced, and each drain would wait for the budget until its timeout.
 */
export const isExhaustedTyphaBudget = ({ selector, allowed }: Budget): boolean =>
  allowed === 0 && selector?.matchLabels[typhaLabel.key] === typhaLabel.value;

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
