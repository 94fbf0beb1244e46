import { asKonvergeError } from '../../core/errors.ts';
import { type AnyResource, type Change, effectOf } from '../../resources/contract.ts';
import { forResource, refusalOf } from '../fault-scope.ts';
import { decideByPlaybook } from '../host-declarations.ts';
import { createWriter } from '../writer.ts';
import { type EnsureCall, type EnsureContext, type Item, itemsFrom, resourcesOf, runAccess } from './call.ts';
import { repeatAfterLoss } from './lost-command.ts';
import { reprobe, setStates } from './probe.ts';

/**
 * Calls `act` with the changes that the resource needs. If `act` is going to write to the host, it waits its turn in the
 * apply queue, and if the role of another host has changed this host in the meantime, the changes are listed again.
 */
export async function withChanges<T>(
  call: EnsureCall,
  item: Item,
  act: (changes: readonly Change[]) => Promise<T>,
): Promise<T> {
  const { context } = call;
  const { applyQueue } = context;
  const { resource } = item;
  const changes = await listChanges(call, item);
  if (changes.length === 0 || item.sent !== undefined) return act(changes);
  if (applyQueue === undefined || context.check || !writesToHost(resource))
    return act(await explainChanges(context, item, changes));
  // A pass on cached probes ends here, before it can block the queue.
  await context.beforeApply();
  return applyQueue.run(async () => {
    const isOutdated = applyQueue.completed() !== call.knownApplies;
    call.knownApplies = applyQueue.completed() + 1;
    const current = isOutdated ? await listChangesAgain(call, item) : changes;
    return act(await explainChanges(context, item, current));
  });
}

/** A resource that waits must not delay the changes of other hosts, on which it may depend. */
const writesToHost = (resource: AnyResource): boolean => effectOf(resource) !== 'wait' && resource.concurrent !== true;

/** A change can depend on other declarations, such as the removal of a key from another file. */
const listChanges = (call: EnsureCall, item: Item): Promise<readonly Change[]> =>
  decideByPlaybook(call.context.session.host, call.context.previewSkipped, () => diffItem(call, item));

function diffItem({ context, prior }: EnsureCall, { resource, state }: Item): readonly Change[] {
  if (!context.check) return resource.diff(state, prior);
  if (effectOf(resource) !== 'change') return [];
  const changes = resource.diff(state, prior);
  return changes.length > 0 ? changes : (context.conflicts?.predict(resource) ?? []);
}

/** Probes this and all later resources again first. */
async function listChangesAgain(call: EnsureCall, item: Item): Promise<readonly Change[]> {
  const remaining = [...itemsFrom(call, item)];
  setStates(remaining, await reprobe(call.context, resourcesOf(remaining)));
  const refusal = refusalOf(item.resource, item.state);
  if (refusal !== undefined) throw refusal;
  return listChanges(call, item);
}

async function explainChanges(
  context: EnsureContext,
  item: Item,
  changes: readonly Change[],
): Promise<readonly Change[]> {
  const { resource } = item;
  if (changes.length === 0 || resource.explain === undefined) return changes;
  context.throwIfInterrupted();
  // A pass on cached probes ends here, so that the work is done once.
  if (!context.check) await context.beforeApply();
  const reader = { ...createWriter(context.session, [], () => {}), ...runAccess(context, item) };
  const run = { check: context.check, earlier: context.conflicts?.listChanged() ?? [] };
  const explain = resource.explain.bind(resource, reader, changes, run);
  const explained = await forResource(resource, () => repeatAfterLoss(explain)).catch((error: unknown) => {
    throw asKonvergeError(error).with({ touched: false });
  });
  return explained.length === 0 ? changes : explained;
}
