import type { FaultScope } from '../../core/faults.ts';
import { runState } from '../../core/run.ts';
import type { AnyResource } from '../../resources/contract.ts';
import type { Watches } from '../watches.ts';

/** A resource with the trait `finishesLater` that still had a fault when its role ensured it. */
export interface PostponedChange {
  /** Differs from the host of `scope` if the role has used `on`. */
  readonly target: string;
  readonly scope: FaultScope;
  readonly resource: AnyResource;
  readonly watches: Watches | undefined;
}

export const getPostponedChanges = runState((): PostponedChange[] => []);
