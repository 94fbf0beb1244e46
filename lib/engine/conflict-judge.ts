// Decides whether a resource that undoes another one is a fault, or may be intended and gets a note.

import type { KonvergeError } from '../core/errors.ts';
import { fault, refuseFault } from '../core/faults.ts';
import { memoizeWeakly } from '../core/memoize.ts';
import type { AnyResource } from '../resources/contract.ts';
import { traitsOf } from '../resources/traits.ts';
import type { EnsuredResource, ResolveClaims } from './earlier-resources.ts';
import { forResource } from './fault-scope.ts';
import { resourceTitle } from './results.ts';
import { type Declarer, SettledStates } from './settled-states.ts';

export interface Conflict {
  readonly earlier: EnsuredResource;
  readonly later: AnyResource;
}

export const conflictFix = 'remove one of them, or make them agree';
export const everyRun = 'both will change in every run';

/** The roles of a host share the list of its changes, and therefore these. */
const settledStatesOf = memoizeWeakly((_changes: readonly EnsuredResource[]) => new SettledStates());

/** Judges the conflicts of one execution of a role on one host. */
export class ConflictJudge {
  readonly #origin: Omit<Declarer, 'title'>;
  readonly #settled: SettledStates;
  readonly #resolve: ResolveClaims;
  readonly #note: (text: string, id: string) => void;
  #isRecovering = false;

  constructor(
    origin: Omit<Declarer, 'title'>,
    changes: readonly EnsuredResource[],
    resolve: ResolveClaims,
    note: (text: string, id: string) => void,
  ) {
    this.#origin = origin;
    this.#settled = settledStatesOf(changes);
    this.#resolve = resolve;
    this.#note = note;
  }

  /** What follows a failed `ensure` is a rollback or a fallback. */
  recordFailure(): void {
    this.#isRecovering = true;
    this.#settled.removeRole(this.#origin.role);
  }

  record(resource: AnyResource, isChanged: boolean): void {
    if (isChanged) this.#settled.remove(resource, this.#resolve(resource));
    else if (!isTransient(resource)) this.#settled.add(resource, this.#resolve(resource), this.#origin);
  }

  /** Returns the error, unless the conflict may be intended or is accepted. `call` has the resources of this `ensure` call. */
  refuse(conflict: Conflict, call: readonly AnyResource[], result = everyRun): KonvergeError | undefined {
    const { earlier, later } = conflict;
    // A role may call `ensure` again with another value of the same kind, as before and after a deployment.
    const isSequence =
      earlier.role === this.#origin.role && earlier.resource.kind === later.kind && !call.includes(earlier.resource);
    if (isSequence || isTransient(earlier.resource) || this.#mayUndo(later, earlier)) return undefined;
    return refuseConflict(later, this.describe(conflict, result));
  }

  /** Like `refuse`, for the up-to-date resources of other roles. */
  refuseForOtherRoles(later: AnyResource): KonvergeError | undefined {
    const earlier = this.#settled
      .listContradicted(later, this.#resolve(later))
      .find((each) => each.role !== this.#origin.role && !this.#mayUndo(later, each));
    return earlier && refuseConflict(later, this.#describe(later, earlier, everyRun));
  }

  note(conflict: Conflict, result = everyRun): void {
    if (conflict.later.acceptedNotes?.includes('conflict') === true) return;
    this.#note(`${this.describe(conflict, result)}; ${conflictFix}`, 'conflict');
  }

  describe({ earlier: { resource, role }, later }: Conflict, result = everyRun): string {
    return this.#describe(later, { title: resourceTitle(resource), role }, result);
  }

  #describe(later: AnyResource, { title, role }: Omit<Declarer, 'isBuiltIn'>, result: string): string {
    const origin = role === this.#origin.role ? '' : ` of role ${role}`;
    return `${resourceTitle(later)} undoes ${title}${origin}, so ${result}`;
  }

  /** Built-in commands take a host through several states, as in the rotation of a CA. */
  #mayUndo(later: AnyResource, earlier: Pick<EnsuredResource, 'isBuiltIn'>): boolean {
    return this.#isRecovering || (this.#origin.isBuiltIn && earlier.isBuiltIn === true) || isTransient(later);
  }
}

const refuseConflict = (later: AnyResource, message: string): KonvergeError | undefined =>
  forResource(later, () => refuseFault(fault('conflict', { message, fix: conflictFix })));

/** Whether the resource may be one half of "stop, then start" or "create, then remove". */
function isTransient(resource: AnyResource): boolean {
  const { alternates = false, paths, absentSubjects = [] } = traitsOf(resource);
  const removesSetting = Object.values(resource.manages ?? {}).includes('absent');
  return alternates || paths === 'remove' || absentSubjects.length > 0 || removesSetting;
}
