// Reads PodDisruptionBudgets, to predict and explain what a drain waits for. Only the API server decides on an eviction.

import { z } from 'zod';
import type { Probe } from '../../lib/index.ts';
import { groupBy, memoizeWeakly } from '../../lib/internal.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { readsProbe } from '../api/request.ts';
import type { PodSummary } from './pods.ts';

interface Budget {
  readonly namespace: string;
  readonly name: string;
  /** The number of disruptions currently allowed. */
  readonly allowed: number;
  readonly selector: Selector | undefined;
  /** Whether it allows no disruption even if all of its pods are healthy. */
  readonly needsAllPods: boolean;
}

/** The budgets of each namespace. */
export type Budgets = ReadonlyMap<string, readonly Budget[]>;

const selectorSchema = z.object({
  matchLabels: z.record(z.string(), z.string()).default({}),
  matchExpressions: z
    .array(z.object({ key: z.string(), operator: z.string(), values: z.array(z.string()).default([]) }))
    .default([]),
});
type Selector = z.output<typeof selectorSchema>;

const listSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ namespace: z.string(), name: z.string() }),
      spec: z.object({ selector: selectorSchema.optional() }),
      status: z.object({ disruptionsAllowed: z.number(), expectedPods: z.number(), desiredHealthy: z.number() }),
    }),
  ),
});

export const budgetsPath = '/apis/policy/v1/poddisruptionbudgets';

export function parseBudgets(list: unknown): Budgets {
  const budgets = listSchema.parse(list).items.map(({ metadata, spec, status }) => ({
    ...metadata,
    allowed: status.disruptionsAllowed,
    selector: spec.selector,
    needsAllPods: status.expectedPods > 0 && status.desiredHealthy >= status.expectedPods,
  }));
  return groupBy(budgets, ({ namespace }) => namespace);
}

/** All hosts of a run share one output, which is parsed once. */
const cacheFor = memoizeWeakly((_out: Buffer): { budgets?: Budgets } => ({}));

export function budgetsProbe(api: ApiServer): Probe<Budgets> {
  const probe = readsProbe('budgets', api, [budgetsPath], ([list]) => parseBudgets(list));
  return { script: probe.script, parse: (out) => (cacheFor(out).budgets ??= probe.parse(out)) };
}

/** Returns the budgets that apply to a pod. */
export const findBudgets = ({ namespace, labels }: PodSummary, budgets: Budgets): readonly Budget[] =>
  (budgets.get(namespace) ?? []).filter(({ selector }) => selector !== undefined && matchesSelector(selector, labels));

/** Returns the budgets that currently block the eviction of a pod. */
export const findBlockingBudgets = (pod: PodSummary, budgets: Budgets): readonly Budget[] =>
  findBudgets(pod, budgets).filter(({ allowed }) => allowed === 0);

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
