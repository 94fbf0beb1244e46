// Decides whether the changes of a resource concern handlers.

import type { AnyResource, Change, PriorChanges } from './contract.ts';

const silentChanges = new WeakSet<Change>();

/** Marks a change that concerns no handler, also if a custom resource wraps it and has no `probe.notifies`. */
export function silentChange(change: Change): Change {
  silentChanges.add(change);
  return change;
}

/** Whether an apply from this state concerns handlers. */
export function notifiesFrom(resource: AnyResource, state: unknown, prior: PriorChanges): boolean {
  const declared = resource.probe.notifies?.(state, prior);
  if (declared !== undefined) return declared;

  const changes = resource.diff(state, prior);
  return changes.length === 0 || !changes.every((change) => silentChanges.has(change));
}
