import { didNotConverge, type KonvergeError } from '../../core/errors.ts';
import { listNamedChanges } from '../../report/changes.ts';
import type { Change } from '../../resources/contract.ts';
import { traitsOf } from '../../resources/traits.ts';
import { withCheckOutput } from '../../resources/unless.ts';
import { describeChanges, resourceTitle } from '../results.ts';
import type { Applied } from './apply.ts';
import { type EnsureCall, type Item, priorAfter, resourcesOf } from './call.ts';
import { reprobe } from './probe.ts';
import { findConflict } from './refuse.ts';

/** @throws DidNotConverge if the resource still differs after its apply */
export function assertConverged(call: EnsureCall, item: Item, { output }: Applied): void {
  const remaining = item.resource.diff(item.state, priorAfter(call, item));
  if (remaining.length > 0) throw convergenceError(item, remaining, output);
}

/** @throws the error of the probes after the item's apply */
export function throwIfProbeFailed({ resource, probeError }: Item): void {
  if (probeError === undefined) return;
  const error = probeError.at({ resource: resourceTitle(resource) });
  // A later resource has changed nothing, unlike this one.
  const isOwn = error.details.place?.resource === resourceTitle(resource);
  throw isOwn ? error.with({ touched: true }) : error;
}

/** @throws Refused if the changes would undo an earlier resource */
export function throwIfConflicting(call: EnsureCall, item: Item, changes: readonly Change[]): void {
  const refusal = findConflict(call, item.resource, changes);
  // A batch has already written it.
  if (refusal !== undefined) throw item.sent === undefined ? refusal : refusal.with({ touched: true });
}

/** Looks for earlier resources that the call has undone. @throws like `ConflictTracker.verify` */
export async function checkForConflicts({ context, items, prior }: EnsureCall): Promise<void> {
  await context.conflicts?.verify(resourcesOf(items), async (earlier) => {
    const states = await reprobe(context, earlier);
    return earlier.filter((resource, i) => resource.diff(states[i], prior).length > 0);
  });
}

function convergenceError({ resource, state }: Item, remaining: readonly Change[], output: string): KonvergeError {
  const said = withCheckOutput(output, state);
  const details = { ...(said === '' ? {} : { said }), place: { resource: resourceTitle(resource) } };
  const cause = traitsOf(resource).notConverged?.(resource.id);
  if (cause !== undefined) return didNotConverge(cause.message, { ...details, fix: cause.fix });
  return didNotConverge(
    `still differs from the desired state after apply: ${describeChanges(listNamedChanges({ id: resource.id, changes: remaining }))}`,
    {
      ...details,
      fix: 'check whether another process on the host reverts the change, or the host does not support it',
    },
  );
}
