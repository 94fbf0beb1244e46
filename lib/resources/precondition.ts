import type { KonvergeError } from '../core/errors.ts';
import type { Probe, Resource } from './contract.ts';

export interface PreconditionOptions<State> {
  readonly probe: Probe<State>;
  readonly refuse: (state: State) => KonvergeError | undefined;
}

/** Nothing is changed: the host is refused, before anything of the same `ensure` is, when `refuse` finds a reason in its state. */
export function precondition<State>(
  kind: string,
  id: string,
  { probe, refuse }: PreconditionOptions<State>,
): Resource<State> {
  return { kind, id, probe, refuse, diff: () => [], apply: () => Promise.resolve() };
}
