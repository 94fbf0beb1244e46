import { z } from 'zod';

/** A PodDisruptionBudget. */
export interface Budget {
  readonly namespace: string;
  readonly name: string;
  /** The number of disruptions currently allowed. */
  readonly allowed: number;
  readonly selector: Selector | undefined;
}

const selectorSchema = z.object({
  matchLabels: z.record(z.string(), z.string()).default({}),
  matchExpressions: z
    .array(z.object({ key: z.string(), operator: z.string(), values: z.array(z.string()).default([]) }))
    .default([]),
});
type Selector = z.output<typeof selectorSchema>;

interface LabeledPod {
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** JSONPath template that prints one tab-separated line per budget. */
export const budgetsTemplate =
  'jsonpath={range .items[*]}{.metadata.namespace}{"\\t"}{.metadata.name}{"\\t"}{.status.disruptionsAllowed}{"\\t"}{.spec.selector}{"\\n"}{end}';

export function parseBudget(line: string): Budget {
  const [namespace = '', name = '', allowed = '', selector = ''] = line.split('\t');
  return {
    namespace,
    name,
    allowed: Number(allowed),
    selector: selector === '' ? undefined : selectorSchema.parse(JSON.parse(selector)),
  };
}

/** Returns the budgets that currently block the eviction of a pod. */
export const findBlockingBudgets = (pod: LabeledPod, budgets: readonly Budget[]): readonly Budget[] =>
  budgets.filter(
    ({ namespace, allowed, selector }) =>
      allowed === 0 && namespace === pod.namespace && selector !== undefined && matchesSelector(selector, pod.labels),
  );

/** Evaluates a LabelSelector (meta/v1): all of its requirements must hold. */
export function matchesSelector({ matchLabels, matchExpressions }: Selector, labels: LabeledPod['labels']): boolean {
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
