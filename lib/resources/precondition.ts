import type { KonvergeError } from '../core/errors.ts';
import type { Probe, Resource } from './contract.ts';
import { nothingToUndo } from './rollback/undo.ts';

export interface PreconditionOptions<State> {
  readonly probe: Probe<State>;
  readonly refuse: (state: State) => KonvergeError | undefined;
}

/**
 * Fails the host if `refuse` returns an error for the probed state, before any resource of the same `ensure` call is
 * applied. It changes nothing.
 * @example
 * ```ts
 * await ensure(
 *   precondition('directory', '/srv/data', {
 *     probe: stat('/srv/data'),
 *     refuse: (found) => (found ? undefined : refused('/srv/data is missing', { fix: 'mount the data disk' })),
 *   }),
 * );
 * ```
 */
export function precondition<State>(
  kind: string,
  id: string,
  { probe, refuse }: PreconditionOptions<State>,
): Resource<State> {
  return { kind, id, probe, refuse, diff: () => [], apply: () => Promise.resolve(), ...nothingToUndo };
}
