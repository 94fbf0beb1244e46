import { type Resource, tasks } from '../../lib/index.ts';

// A custom resource may have its own field `effect`.
interface Taint extends Resource<boolean> {
  readonly effect: 'NoSchedule' | 'NoExecute';
}
declare const taint: Taint;
tasks('taint', ({ ensure }) => ensure(taint));
