import type { KonvergeError } from '../core/errors.ts';
import { inFaultScope, reportFault } from '../core/faults.ts';
import type { AnyResource } from '../resources/contract.ts';
import { resourceTitle } from './results.ts';

/** Calls a resource's own code, so that its faults name it, and its `acceptNotes` lifts them. */
export const forResource = <T>(resource: AnyResource, work: () => T): T =>
  inFaultScope({ resource: resourceTitle(resource), accepted: resource.acceptedNotes }, work);

export const refusalOf = (resource: AnyResource, state: unknown): KonvergeError | undefined =>
  resource.refuse && forResource(resource, () => resource.refuse?.(state));

/** Reports the faults in the resource's declaration. @throws BadInput */
export function reportOwnFaults(resource: AnyResource): void {
  for (const fault of resource.faults ?? []) forResource(resource, () => reportFault(fault));
}
