import { asKonvergeError } from '../../core/errors.ts';
import { effectOf, type Outcome } from '../../resources/contract.ts';
import { touchStamp } from '../../resources/handlers/watch.ts';
import { guardPriorChanges } from '../apply-signature.ts';
import { resourceTitle } from '../results.ts';
import { during } from '../waiting.ts';
import { createWriter } from '../writer.ts';
import { sendBatch } from './batch-writes.ts';
import { type EnsureCall, type Item, itemsFrom, resourcesOf, runAccess, unchanged } from './call.ts';
import { notifies, notifyHandlers } from './handlers.ts';
import { reprobe, selectToReprobe, setStates } from './probe.ts';

export interface Applied {
  readonly outcome: Outcome<unknown>;
  /** The output of the last command. */
  readonly output: string;
}

/**
 * Applies the resource and updates its state. An apply may affect later resources, so everything up to the next
 * difference is probed again too, in the same round trip.
 */
export async function applyAndReprobe(call: EnsureCall, item: Item): Promise<Applied> {
  const { context } = call;
  // A write that has been made must be reported, also after Ctrl-C.
  if (item.sent !== undefined) return applyOrReplay(call, item);
  context.throwIfInterrupted();
  await context.beforeApply();
  if (effectOf(item.resource) === 'change') await assertAllowed(call, item);
  await context.recordSubjects?.(resourcesOf(itemsFrom(call, item)));
  if (notifies(call, item)) await notifyHandlers(call, item.resource);
  const apply = (): Promise<Applied> => sendBatch(call, item).then(() => applyOrReplay(call, item));
  // The id of a wait names its condition.
  const what = effectOf(item.resource) === 'wait' ? item.resource.id : resourceTitle(item.resource);
  return during(context.startActivity?.(what), apply).finally(() => context.afterApply());
}

async function assertAllowed({ context, prior }: EnsureCall, item: Item): Promise<void> {
  const pending = { ...item, prior, session: context.session };
  const isRollback = context.changeHistory?.isRollback(pending) ?? false;
  context.assertPlanned(item.resource, isRollback);
  await context.changeHistory?.record(pending, isRollback);
}

/** The probes of a batch have run after its last write. Until then, later items keep their states from before it. */
const applyOrReplay = (call: EnsureCall, item: Item): Promise<Applied> =>
  applyWithRetry(call, item, item.sent?.isLast === false ? [item] : selectToReprobe(call, item));

async function applyWithRetry(
  call: EnsureCall,
  item: Item,
  toReprobe: readonly Item[],
  isRetry = false,
): Promise<Applied> {
  const { context, prior } = call;
  const { resource, state } = item;
  const probed = resourcesOf(toReprobe);
  const stamp = notifies(call, item) ? touchStamp(resource) : undefined;
  const session = item.sent?.replay ?? context.session;
  const writer = createWriter(session, probed, (what, line) => context.reportOutput(what, line), stamp);
  writer.reportChange = (change) => void (item.unforeseen ??= []).push(change);
  Object.assign(writer, runAccess(context, item));
  try {
    const out = await resource.apply(writer, state, guardPriorChanges(resource, prior, state));
    setStates(toReprobe, writer.states() ?? (await reprobe(context, probed)));
    const outcome = effectOf(resource) !== 'change' ? unchanged : ({ status: 'changed', out } as const);
    return { outcome, output: writer.lastOutput() };
  } catch (thrown) {
    const error = asKonvergeError(thrown);
    if (error.code !== 'ConnectionLost' || isRetry) {
      throw error.details.touched === undefined ? error.with({ touched: writer.hasWritten() }) : error;
    }
    // The apply may or may not have taken effect. Probe again, and retry once if there is still a difference.
    setStates(toReprobe, await reprobe(context, probed));
    if (resource.diff(item.state, prior).length === 0) return { outcome: unchanged, output: '' };
    return applyWithRetry(call, item, toReprobe, true);
  } finally {
    for (const text of writer.notes()) context.note?.(text);
  }
}
