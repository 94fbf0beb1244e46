import { z } from 'zod';

/** What a PodDisruptionBudget says. */
export interface Budget {
  readonly namespace: string;
  readonly name: string;
  /** how many of its pods may go at this moment */
  readonly allowed: number;
  readonly selector: Selector | undefined;
}

const selector = z.object({
  matchLabels: z.record(z.string(), z.string()).default({}),
  matchExpressions: z
    .array(z.object({ key: z.string(), operator: z.string(), values: z.array(z.string()).default([]) }))
    .default([]),
});
type Selector = z.output<typeof selector>;

interface Labelled {
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** kubectl's jsonpath for a list of them: one line each, parted by tabs. */
export const budgetsTemplate =
  'jsonpath={range .items[*]}{.metadata.namespace}{"\\t"}{.metadata.name}{"\\t"}{.status.disruptionsAllowed}{"\\t"}{.spec.selector}{"\\n"}{end}';

export function parseBudget(line: string): Budget {
  const [namespace = '', name = '', allowed = '', chosen = ''] = line.split('\t');
  return {
    namespace,
    name,
    allowed: Number(allowed),
    selector: chosen === '' ? undefined : selector.parse(JSON.parse(chosen)),
  };
}

/** The budgets that hold a pod where it is at this moment. */
export const findBlockingBudgets = (pod: Labelled, budgets: readonly Budget[]): readonly Budget[] =>
  budgets.filter(
    ({ namespace, allowed, selector: chosen }) =>
      allowed === 0 && namespace === pod.namespace && chosen !== undefined && matchesSelector(chosen, pod.labels),
  );

/** As a label selector of the API (LabelSelector, meta/v1) does: all that it asks must hold. */
export function matchesSelector({ matchLabels, matchExpressions }: Selector, labels: Labelled['labels']): boolean {
  const asked = Object.entries(matchLabels).map(([key, value]) => ({ key, operator: 'In', values: [value] }));
  return [...asked, ...matchExpressions].every(({ key, operator, values }) => {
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
