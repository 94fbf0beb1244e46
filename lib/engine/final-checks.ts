// Judges the faults that a later step could have repaired, in one round trip for each host that has a final check.

import { abortable } from '../core/async.ts';
import { KonvergeError } from '../core/errors.ts';
import {
  describeFault,
  type Fault,
  type FoundFault,
  isLifted,
  listPostponedFaults,
  toDetails,
} from '../core/faults.ts';
import { groupBy, omitUndefined } from '../core/objects.ts';
import { currentRun } from '../core/run.ts';
import { withNoteId } from '../core/warning.ts';
import type { CommandResult } from '../resources/contract.ts';
import { getFinalChecks, type PendingCheck, releaseCheck, unpassedChecksOf } from '../resources/final-checks.ts';
import { sh } from '../script/sh.ts';
import { historyOf, type RunState } from './context.ts';
import { decideByPlaybook, declarationsOf } from './host-declarations.ts';

export interface CheckedRun extends RunState {
  readonly abandoned: AbortSignal;
  fail(host: string, play: undefined, error: KonvergeError): void;
}

/** The last step may have shut a host down, and the run must not wait for it. */
const limitMs = 10_000;

/** For a role that has ended: returns whether it can no longer fail its host. The function outlives the plays' state. */
export function watchVerification(host: string, role: string): () => boolean {
  const checks = unpassedChecksOf(host);
  return () =>
    ![...checks, ...listPostponedFaults()].some(
      ({ scope }) => (scope.host ?? host) === host && (scope.role ?? role) === role,
    );
}

/**
 * Runs the pending checks of these hosts, and fails each host on which a fault remains. Such a host keeps its changes.
 * It never rejects. A host that has failed is left out, because its error is in the summary.
 */
export async function runFinalChecks(
  run: CheckedRun,
  hosts: readonly string[],
  isDue: (check: PendingCheck) => boolean = () => true,
): Promise<void> {
  const found = await Promise.all(
    hosts.filter((host) => !run.failedHosts.has(host)).map((host) => checkHost(run, host, takeChecks(host, isDue))),
  );
  failHosts(run, found.flat());
}

/** Fails the hosts on which `--no-strict`, or a role's `catch`, has gone on despite a fault. */
export function failForPostponedFaults(run: CheckedRun, hosts: readonly string[]): void {
  const found = listPostponedFaults().flatMap(({ fault, scope }) =>
    (scope.host === undefined ? hosts : [scope.host]).map((host) => ({ fault, scope: { ...scope, host } })),
  );
  failHosts(run, found);
}

function takeChecks(host: string, isDue: (check: PendingCheck) => boolean): readonly PendingCheck[] {
  const due = [...(getFinalChecks().get(host) ?? [])].filter(([, check]) => isDue(check));
  for (const [subject] of due) getFinalChecks().get(host)?.delete(subject);
  return due.map(([, check]) => check);
}

async function checkHost(
  run: CheckedRun,
  host: string,
  checks: readonly PendingCheck[],
): Promise<readonly FoundFault[]> {
  if (checks.length === 0) return [];

  const askedAt = performance.now();
  // `--check` has changed nothing, so the host would give the same answers.
  const results = run.check ? [] : await ask(run, host, checks);
  const found = checks.flatMap((check, i) =>
    judge(check, results[i]).map((fault) => ({ fault, scope: { host, ...check.scope } })),
  );
  const remaining = await decideByPlaybook(host, run.previewSkipped, () => dropExcused(host, found));

  // An interrupted run may not wait until a check is due, or for its answer. Such a check proves nothing.
  const conclusive = currentRun().stop.signal.aborted
    ? checks.filter(({ notBefore = 0 }, i) => notBefore <= askedAt && results[i]?.code === 0)
    : checks;
  for (const check of conclusive)
    if (!remaining.some(({ scope }) => scope.role === check.scope.role)) releaseCheck(host, check);
  return selectFailing(run, host, remaining);
}

/** Fails the host for faults that were found after its final checks, by the same rules. */
export function failForFaults(run: CheckedRun, host: string, found: readonly FoundFault[]): void {
  failHosts(run, selectFailing(run, host, dropExcused(host, found)));
}

function dropExcused(host: string, found: readonly FoundFault[]): readonly FoundFault[] {
  const declared = declarationsOf(host);
  return found.filter((each) => !isLifted(each) && each.fault.isIntended?.(declared) !== true);
}

function selectFailing(run: CheckedRun, host: string, found: readonly FoundFault[]): readonly FoundFault[] {
  const mayBeRepaired = run.check && historyOf(run.history, host, host).changes.length > 0;
  // An interrupted run has not reached the steps that may repair them.
  if (!mayBeRepaired && !currentRun().stop.signal.aborted) return found;

  for (const { fault, scope } of found) {
    const text = `may fail, unless a change repairs this: ${describeFault(fault)}`;
    run.emit({ type: 'note', host: scope.host ?? host, role: scope.role ?? '', id: fault.id, text });
  }
  return [];
}

/** Returns no results if the host does not answer. */
function ask(run: CheckedRun, host: string, checks: readonly PendingCheck[]): Promise<readonly CommandResult[]> {
  const pauseSeconds = currentRun().stop.signal.aborted ? 0 : secondsUntilDue(checks);
  const pause = pauseSeconds > 0 ? [sh`sleep ${pauseSeconds}`] : [];
  const scripts = [...pause, ...checks.map(({ script }) => script)];
  const running = run.pool
    .open(host)
    .then(({ session }) => session.run(scripts, { repeatable: true }))
    .then((results) => results.slice(pause.length));

  const waitSeconds = pauseSeconds + Math.max(...checks.map(({ maxWaitSeconds = 0 }) => maxWaitSeconds));
  // Without an answer, a suspected fault would fail a host that may be repaired, so it gets the time of a probe.
  const limit = checks.some(({ suspected }) => suspected !== undefined)
    ? []
    : [AbortSignal.timeout(limitMs + Math.ceil(waitSeconds) * 1000)];
  return abortable(running, AbortSignal.any([run.abandoned, ...limit])).catch(() => []);
}

/** Rounded to tenths. */
const secondsUntilDue = (checks: readonly PendingCheck[]): number =>
  Math.max(0, ...checks.map(({ notBefore = 0 }) => Math.ceil((notBefore - performance.now()) / 100) / 10));

/** A check that has no result does not clear what was seen before. */
function judge(check: PendingCheck, result: CommandResult | undefined): readonly Fault[] {
  const { suspected = [] } = check;
  try {
    return result?.code === 0 ? check.judge(result.stdout) : suspected;
  } catch {
    return suspected;
  }
}

function failHosts(run: CheckedRun, found: readonly FoundFault[]): void {
  for (const [host, faults] of groupBy(found, ({ scope }) => scope.host ?? '')) {
    if (!run.failedHosts.has(host)) run.fail(host, undefined, toError(faults));
  }
}

/** A host fails once, so the error has the place and the id of the first fault, and lists each distinct one. */
function toError(found: readonly [FoundFault, ...FoundFault[]]): KonvergeError {
  const [{ fault: first, scope }] = found;
  const join = (describe: (fault: Fault) => string): string =>
    [...new Set(found.map(({ fault }) => describe(fault)))].join('\n');

  const message = join(({ id, message: text }) => withNoteId(text, id));
  const details = { ...toDetails(first), fix: join((fault) => toDetails(fault).fix), statesImpact: true };
  const place = omitUndefined({ host: scope.host, role: scope.role, resource: scope.resource });
  return new KonvergeError('NotInEffect', message, details).at(place);
}
