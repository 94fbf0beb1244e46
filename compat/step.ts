import { deprecated } from '../lib/core/deprecation.ts';
import type { HostView } from '../lib/inventory/types.ts';
import type { Step } from '../lib/play/role.ts';

/** A hand-built step from before steps had conditions. */
export type UnconditionalStep<V> = Pick<Step<V>, 'role' | 'dir' | 'tags' | 'prepare'>;

const isStep = <V>(step: UnconditionalStep<V>): step is Step<V> => 'isFor' in step;

export function completeStep<V>(step: UnconditionalStep<V>): Step<V> {
  if (isStep(step)) return step;
  deprecated('a step without isFor and when', 'build the step with defineRole');
  return withCondition(step, step.tags, () => true);
}

const withCondition = <V>(step: UnconditionalStep<V>, tags: readonly string[], isFor: Step<V>['isFor']): Step<V> => ({
  role: step.role,
  dir: step.dir,
  tags,
  isFor,
  prepare: (host, inventory) => step.prepare(host, inventory),
  tagged: (...more) => withCondition(step, [...tags, ...more], isFor),
  when: <W extends V>(condition: (host: HostView<W>) => boolean) =>
    withCondition<W>(step, tags, (host) => isFor(host) && condition(host)),
});
