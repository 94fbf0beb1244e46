import { deprecated } from '../lib/core/deprecation.ts';
import type { HostEntry, Inventory } from '../lib/inventory/types.ts';

/** An inventory that a program built itself; leaving out `folder` is deprecated. */
export interface InventoryInput<G extends string, V> {
  readonly hosts: Inventory<G, V>['hosts'];
  readonly groups: Inventory<G, V>['groups'];
  readonly folder?: string;
}

export function missingFolder(): string {
  deprecated('clusterOf() without a folder', 'add folder, the directory of the inventory file');
  return process.cwd();
}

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
