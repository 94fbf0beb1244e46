import type { KonvergeError } from '../../core/errors.ts';
import { type AnyResource, type Change, effectOf } from '../../resources/contract.ts';
import { refusalOf } from '../fault-scope.ts';
import { resourceTitle } from '../results.ts';
import { findChangesForRoot, predictChanges, type UnprivilegedUser } from '../without-root.ts';
import { type EnsureCall, type EnsureContext, type Item, resourcesOf } from './call.ts';

/** Stops the host if any resource of the call cannot be applied, before the first one is. */
export async function throwIfAnyRefused(call: EnsureCall): Promise<void> {
  const { context, items } = call;
  for (const item of items) throwIfRefused(context, item);
  if (context.unprivileged !== undefined) await refuseChangesForRoot(call, context.unprivileged);
}

export function throwIfRefused(context: EnsureContext, { resource, state }: Item): void {
  const refusal = refusalOf(resource, state) ?? context.conflicts?.refuse(resource);
  if (refusal !== undefined) reportAndThrow(context, resource, refusal);
}

/** Returns an error if the changes would undo an earlier resource. */
export function findConflict(
  { context, items }: EnsureCall,
  resource: AnyResource,
  changes: readonly Change[],
): KonvergeError | undefined {
  if (effectOf(resource) !== 'change' || changes.every(({ isDetail }) => isDetail === true)) return undefined;
  return context.conflicts?.refuseChange(resource, () => resourcesOf(items));
}

async function refuseChangesForRoot({ context, items, prior }: EnsureCall, user: UnprivilegedUser): Promise<void> {
  const states = items.map(({ state }) => state);
  const changing = predictChanges(resourcesOf(items), states, prior);
  const found = await findChangesForRoot(user, changing, (scripts) => context.probe(scripts));
  for (const { resource, error, isCertain } of found) {
    if (!context.check) reportAndThrow(context, resource, error);
    // A user without root may run --check only to find drift, so it goes on.
    const subject = `${resourceTitle(resource)}${isCertain ? ':' : ' may be up to date; if not,'}`;
    context.note?.(`${subject} ${error.message}; ${error.details.fix}`);
  }
}

function reportAndThrow(context: EnsureContext, resource: AnyResource, refusal: KonvergeError): never {
  context.report(resource, 'failed', [], 0);
  throw refusal.at({ resource: resourceTitle(resource) });
}
