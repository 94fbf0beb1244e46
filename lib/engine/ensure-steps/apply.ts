import { runKeepingResult } from '../../connection/kept-result.ts';
import { asKonvergeError, type KonvergeError } from '../../core/errors.ts';
import { effectOf, type Outcome } from '../../resources/contract.ts';
import { touchStamp } from '../../resources/handlers/watch.ts';
import { lines } from '../../script/sh.ts';
import { forResource } from '../fault-scope.ts';
import { resourceTitle } from '../results.ts';
import { during } from '../waiting.ts';
import { createWriter, type LostCommand, type WriterSession } from '../writer.ts';
import { selectCandidates } from './batch-candidates.ts';
import { sendBatch } from './batch-writes.ts';
import { type EnsureCall, type Item, priorAfter, resourcesOf, runAccess, startWait, unchanged } from './call.ts';
import { notifies, notifyHandlers } from './handlers.ts';
import { assertNoFailure, outcomeWithoutValue, reportUnknownResult } from './lost-command.ts';
import { markOutdated, reprobe, selectToReprobe, setStates } from './probe.ts';

export interface Applied {
  readonly outcome: Outcome<unknown>;
  /** The output of the last command. */
  readonly output: string;
}

/**
 * Applies the resource and updates its state. An apply may affect later resources, so everything up to the next
 * difference is probed again too, in the same round trip. If those probes fail, it sets the item's `probeError`.
 */
export async function applyAndReprobe(call: EnsureCall, item: Item): Promise<Applied> {
  const { context } = call;
  // A write that has been made must be reported, also after Ctrl-C.
  if (item.sent !== undefined) return applyOrReplay(call, item);
  context.throwIfInterrupted();
  await context.beforeApply();
  if (effectOf(item.resource) === 'change') await assertAllowed(call, item);
  await context.recordSubjects?.(selectCandidates(call, item));
  await item.rollback?.beforeApply(item);
  const apply = async (): Promise<Applied> => {
    await sendBatch(call, item);
    if (item.sent === undefined && notifies(call, item)) await notifyHandlers(call, item.resource);
    return applyOrReplay(call, item);
  };
  const end =
    effectOf(item.resource) === 'wait'
      ? startWait(context, item.resource)
      : context.startActivity?.(resourceTitle(item.resource));
  return during(end, apply).finally(() => context.afterApply());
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
  markOutdated(call, item);

  const stamp = notifies(call, item) ? touchStamp(resource) : undefined;
  const session = withProbeError(item, item.sent?.replay ?? context.session);
  const preludes = [item.rollback?.guard(stamp) ?? stamp, context.markStart?.(resource)].filter(
    (each) => each !== undefined,
  );
  const prelude = preludes.length === 0 ? undefined : lines(...preludes);
  const writer = createWriter(session, probed, (what, line) => context.reportOutput(what, line), prelude);
  writer.reportChange = (change) => void (item.unforeseen ??= []).push(change);
  Object.assign(writer, runAccess(context, item));

  try {
    const out = await forResource(resource, () => resource.apply(writer, state, prior));
    const outcome = effectOf(resource) !== 'change' ? unchanged : ({ status: 'changed', out } as const);
    try {
      if (item.probeError === undefined) setStates(toReprobe, writer.states() ?? (await reprobe(context, probed)));
    } catch (thrown) {
      item.probeError = asKonvergeError(thrown);
    }
    if (item.probeError !== undefined) return { outcome, output: '' };

    // The loss may have ended one of a script's programs, without an effect on its exit code.
    const lost = writer.lostCommand();
    const mayRepeat = !isRetry && lost?.code === 0 && !lost.runsOnce;
    if (!mayRepeat || resource.diff(item.state, priorAfter(call, item)).length === 0)
      return { outcome, output: writer.lastOutput() };
  } catch (thrown) {
    const error = asKonvergeError(thrown);
    if (error.code !== 'ConnectionLost' || writer.lostCommand()?.isUnresolved === true || isRetry) {
      throw error.details.touched === undefined ? error.with({ touched: writer.hasWritten() }) : error;
    }

    await reprobeAfterLoss(call, item, toReprobe);
    const outcome = concludeAfterLoss(call, item, writer.lostCommand(), error);
    if (outcome !== undefined) return { outcome, output: '' };
    if (item.probeError !== undefined) throw item.probeError.with({ touched: true });
  } finally {
    for (const text of writer.notes()) context.note?.(text);
  }

  return applyWithRetry(call, item, toReprobe, true);
}

/** If the probes after a command fail, the apply still gets that command's result. Only its last probes count. */
function withProbeError(item: Item, session: WriterSession): WriterSession {
  return {
    host: session.host,
    upload: (localPath, remotePath) => session.upload(localPath, remotePath),
    async run(scripts, options) {
      if (item.probeError?.code === 'Interrupted') throw item.probeError;
      const { results, probeError } = await runKeepingResult(session, scripts, options);
      item.probeError = probeError;
      return results;
    },
  };
}

/** The item's own state tells whether its apply has finished, even if the probe of a later one fails. */
async function reprobeAfterLoss({ context }: EnsureCall, item: Item, toReprobe: readonly Item[]): Promise<void> {
  try {
    setStates(toReprobe, await reprobe(context, resourcesOf(toReprobe)));
  } catch (thrown) {
    const error = asKonvergeError(thrown);
    const { resource } = error.details.place ?? {};
    if (resource === undefined || resource === resourceTitle(item.resource)) throw error.with({ touched: true });
    setStates([item], await reprobe(context, [item.resource]));
    item.probeError = error;
  }
}

/** Judges an unfinished apply by the new state. Returns undefined if it must be repeated. */
function concludeAfterLoss(
  { prior }: EnsureCall,
  { resource, state }: Item,
  lost: LostCommand | undefined,
  error: KonvergeError,
): Outcome<unknown> | undefined {
  const differs = resource.diff(state, prior).length > 0;
  if (lost?.runsOnce === true) {
    if (differs) throw error.with({ touched: true });
    reportUnknownResult(resource, error);
  } else if (lost !== undefined) assertNoFailure(resource, lost, differs);

  if (differs) return undefined;
  return effectOf(resource) === 'change' ? outcomeWithoutValue(resource) : unchanged;
}
