import type { KonvergeError } from '../core/errors.ts';
import { type Fault, refuseFault } from '../core/faults.ts';
import type { Resource } from './contract.ts';

/**
 * Returns the resource with the faults in its declaration. `ensure` reports them before it probes. A custom resource
 * that only calls this one's functions has no `faults`, so `refuse` and `apply` check them again.
 */
export function withOwnFaults<State>(resource: Resource<State>, faults: readonly Fault[]): Resource<State> {
  if (faults.length === 0) return resource;

  const findRefusal = (): KonvergeError | undefined =>
    faults
      .values()
      .filter(({ id }) => checked.acceptedNotes?.includes(id) !== true)
      .map(refuseFault)
      .find((refusal) => refusal !== undefined);

  const checked: Resource<State> = {
    ...resource,
    faults,
    refuse: (state) => findRefusal() ?? resource.refuse?.(state),
    async apply(host, state, prior) {
      const refusal = findRefusal();
      if (refusal !== undefined) throw refusal;
      return resource.apply(host, state, prior);
    },
  };
  return checked;
}
