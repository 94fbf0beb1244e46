import type { KonvergeError } from '../core/errors.ts';
import { wholeRunState } from '../core/run.ts';
import type { Emit } from './emit.ts';
import { resourceTitle } from './results.ts';

const getRunChanges = wholeRunState(() => ({ count: 0, plannedBy: new Set<string | undefined>() }));

/** Whether any role of this run has changed a host so far. */
export const hasRunChanged = (): boolean => getRunChanges().count > 0;

/** Whether this dry run has listed a change of the role so far, on any host. */
export const hasRolePlanned = (role: string): boolean => getRunChanges().plannedBy.has(role);

/** Follows the events of one role, so that its failure does not claim that the role has changed nothing. */
export interface ChangeTracker {
  readonly emit: Emit;
  /** Sets `followsChanges` if the role had made a change before the error. */
  annotate(error: KonvergeError): KonvergeError;
}

export function trackChanges(emit: Emit): ChangeTracker {
  let hasChanged = false;
  /** By the title of each failed resource. A rescue may make changes before the error is reported. */
  const hadChanged = new Map<string, boolean>();
  return {
    emit(event) {
      if (event.type === 'resource' && event.status === 'changed') {
        hasChanged = true;
        getRunChanges().count += 1;
      }
      if (event.type === 'resource' && event.status === 'would-change') getRunChanges().plannedBy.add(event.role);
      if (event.type === 'resource' && event.status === 'failed') hadChanged.set(resourceTitle(event), hasChanged);
      emit(event);
    },
    annotate(error) {
      const { touched, place } = error.details;
      const followsChanges = hadChanged.get(place?.resource ?? '') ?? hasChanged;
      return touched === false && followsChanges ? error.with({ followsChanges }) : error;
    },
  };
}
