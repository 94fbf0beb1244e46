import { deprecated } from '../core/deprecation.ts';
import type { HostEntry } from './types.ts';

type TimeoutFields = Pick<HostEntry, 'timeoutMultiplier' | 'patience'>;

/** Returns a host's `timeoutMultiplier`, which used to be called `patience`. */
export function readTimeoutMultiplier({ timeoutMultiplier, patience }: TimeoutFields): number | undefined {
  if (patience !== undefined) deprecated('the host key patience', 'rename it to timeoutMultiplier');
  return timeoutMultiplier ?? patience;
}

/** Returns the multiplier under both names, because existing roles read `host.patience`. */
export function timeoutFields(entry: TimeoutFields): TimeoutFields {
  const multiplier = readTimeoutMultiplier(entry);
  return multiplier === undefined ? {} : { timeoutMultiplier: multiplier, patience: multiplier };
}
