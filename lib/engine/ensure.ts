import { asKonvergeError } from '../core/errors.ts';
import { currentFaultScope, type Fault, isLifted } from '../core/faults.ts';
import type { ResourceStatus } from '../report/events.ts';
import { type AnyResource, type Change, effectOf, type Outcome } from '../resources/contract.ts';
import { setFinalCheck } from '../resources/final-checks.ts';
import { notesOf } from '../resources/note-ids.ts';
import { traitsOf } from '../resources/traits.ts';
import { applyAndReprobe } from './ensure-steps/apply.ts';
import { listWrittenAfter } from './ensure-steps/batch-writes.ts';
import { type EnsureCall, type EnsureContext, type Item, unchanged } from './ensure-steps/call.ts';
import { withChanges } from './ensure-steps/diff.ts';
import { notifies, notifyLateHandlers } from './ensure-steps/handlers.ts';
import { probeAll, reprobeIfOutdated } from './ensure-steps/probe.ts';
import { throwIfAnyRefused, throwIfRefused } from './ensure-steps/refuse.ts';
import { assertConverged, checkForConflicts, throwIfConflicting, throwIfProbeFailed } from './ensure-steps/verify.ts';
import { forResource } from './fault-scope.ts';
import { recordDeclaration } from './host-declarations.ts';
import { getPostponedChanges } from './postponed/changes.ts';
import { resourceTitle } from './results.ts';
import { startRollbacks } from './rollback/group.ts';

export type { EnsureContext };

/**
 * Brings the resources into their desired state, in order. ARCHITECTURE.md describes the four steps.
 * @throws KonvergeError Refused, ProbeFailed, CommandFailed, DidNotConverge, ConnectionLost, TimedOut, Interrupted
 */
export async function ensureAll(
  context: EnsureContext,
  resources: readonly AnyResource[],
): Promise<readonly Outcome<unknown>[]> {
  context.throwIfInterrupted();
  await notifyLateHandlers(context, resources);

  // 1. Probe all resources in one round trip.
  const call = await probeAll(context, resources);

  // 2. Refuse before anything is changed, then list the changes of each resource. --check ends here.
  await throwIfAnyRefused(call);
  startRollbacks(call);
  const outcomes: Outcome<unknown>[] = [];
  for (const item of call.items) {
    const converge = (): Promise<Outcome<unknown>> => convergeItem(call, item);
    outcomes.push(await (item.rollback?.protect(item, converge) ?? converge()));
  }

  if (!context.check) await checkForConflicts(call);
  return outcomes;
}

async function convergeItem(call: EnsureCall, item: Item): Promise<Outcome<unknown>> {
  await reprobeIfOutdated(call, item);
  try {
    const outcome = await diffAndReport(call, item, (changes) => makeChanges(call, item, changes));
    throwIfProbeFailed(item);
    return outcome;
  } catch (error) {
    for (const written of listWrittenAfter(call, item))
      await diffAndReport(call, written, () => Promise.resolve({ status: 'changed', out: undefined }));
    throw error;
  }
}

async function makeChanges(call: EnsureCall, item: Item, changes: readonly Change[]): Promise<Outcome<unknown>> {
  const { context } = call;
  if (changes.length === 0) return unchanged;
  throwIfConflicting(call, item, changes);
  if (context.check) return { status: 'would-change', out: undefined };

  // 3. Apply. The same round trip probes again.
  const applied = await applyAndReprobe(call, item);
  if (item.probeError !== undefined) return applied.outcome;

  // 4. The diff must now be empty.
  assertConverged(call, item, applied);
  try {
    if (item.resource.invalidatesFacts === true) await context.refreshFacts?.();
  } catch (error) {
    item.probeError = asKonvergeError(error);
  }
  return applied.outcome;
}

/** Calls `converge` with the resource's changes, and reports the result or the failure. */
async function diffAndReport(
  call: EnsureCall,
  item: Item,
  converge: (changes: readonly Change[]) => Promise<Outcome<unknown>>,
): Promise<Outcome<unknown>> {
  const { context } = call;
  const { resource } = item;
  const startedAt = performance.now();

  // An earlier apply may have changed the state.
  throwIfRefused(context, item);
  try {
    return await withChanges(call, item, async (changes) => {
      // Decided now, because the apply replaces the state.
      const isNotifying = changes.length > 0 && notifies(call, item);
      // A detail that concerns no handler, such as the mark of a package, concerns no role or other resource either.
      const isSignificant = isNotifying || changes.some(({ isDetail }) => isDetail !== true);

      const outcome = await converge(changes);
      // The notes about a change are those of the state after it.
      if (changes.length === 0 || (!context.check && item.isOutdated !== true)) reportNotes(context, item);
      if (changes.length === 0 || !context.check) suspectFaults(context, item);
      recordDeclaration(context.session.host, resource);
      if (effectOf(resource) === 'change') recordForLaterResources(context, resource, isNotifying, isSignificant);

      const status = resourceStatus(context, resource, changes);
      const ms = performance.now() - startedAt;
      if (item.unforeseen === undefined) context.report(resource, status, changes, ms);
      else context.report(resource, 'changed', [...(status === 'ok' ? [] : changes), ...item.unforeseen], ms);
      return isSignificant ? outcome : unchanged;
    });
  } catch (error) {
    context.report(resource, 'failed', item.unforeseen ?? [], performance.now() - startedAt);
    throw asKonvergeError(error).at({ resource: resourceTitle(resource) });
  }
}

function reportNotes(context: EnsureContext, { resource, state }: Item): void {
  for (const { id = resource.kind, text } of notesOf(resource.probe, state)) {
    if (!resource.acceptedNotes?.includes(id)) context.note?.(text, id);
  }
}

/** A later step may repair a fault, so the host is asked again at the end of the run. */
function suspectFaults({ session, watches }: EnsureContext, { resource, state }: Item): void {
  const { probe, acceptedNotes = [] } = resource;
  if (probe.faults === undefined) return;

  const judge = (output: Buffer): readonly Fault[] => probe.faults?.(probe.parse(output)) ?? [];
  const scope = { ...currentFaultScope(), accepted: acceptedNotes };
  const suspected = probe.faults(state).filter((fault) => !isLifted({ fault, scope }));
  const subject = `${scope.role}: ${resourceTitle(resource)}`;
  if (suspected.length === 0) setFinalCheck(session.host, subject, undefined);
  else forResource(resource, () => setFinalCheck(session.host, subject, { script: probe.script, judge, suspected }));

  if (suspected.length > 0 && traitsOf(resource).finishesLater === true)
    getPostponedChanges().push({ target: session.host, scope, resource, watches });
}

/** Handlers react to what has changed, and the conflict tracker compares later resources with this one. */
function recordForLaterResources(
  context: EnsureContext,
  resource: AnyResource,
  isNotifying: boolean,
  isSignificant: boolean,
): void {
  if (isNotifying) context.changed.add(resource);
  context.conflicts?.record(resource, isSignificant);
}

function resourceStatus(context: EnsureContext, resource: AnyResource, changes: readonly Change[]): ResourceStatus {
  if (changes.length === 0 || effectOf(resource) !== 'change') return 'ok';
  return context.check ? 'would-change' : 'changed';
}
