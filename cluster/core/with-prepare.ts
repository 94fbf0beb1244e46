import type { HostView, Step } from '../../lib/index.ts';

/** Returns the step with another `prepare`, which its copies from `tagged` and `when` keep. */
export const withPrepare = <V>(step: Step<V>, prepare: Step<V>['prepare']): Step<V> => ({
  ...step,
  tagged: (...tags) => withPrepare(step.tagged(...tags), prepare),
  when: <W extends V>(condition: (host: HostView<W>) => boolean) => withPrepare<W>(step.when(condition), prepare),
  prepare,
});
