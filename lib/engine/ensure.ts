import type { Session } from '../connection/session.ts';
import { guardPriorChanges, refuseLegacyApply } from '../compat/apply-signature.ts';
import { asKonvergeError, didNotConverge, type KonvergeError } from '../core/errors.ts';
import type { ResourceStatus } from '../report/events.ts';
import type { AnyResource, Change, CommandResult, Outcome, PriorChanges } from '../resources/contract.ts';
import type { Script } from '../script/sh.ts';
import { parseStates, resourceTitle } from './results.ts';
import { writerFor } from './writer.ts';

/** What one `ensure` needs to know about the host it works on. */
export interface EnsureContext {
  readonly session: Session;
  readonly check: boolean;
  /** Read-only questions, one result each. @throws as `Session.run` */
  probe(scripts: readonly Script[]): Promise<readonly CommandResult[]>;
  /** Resolves when something may be applied; whatever was known of the host is old from here on. */
  beforeApply(): Promise<void>;
  afterApply(): void;
  /** resources of this run that were changed, or would be */
  readonly changed: WeakSet<AnyResource>;
  /** throws when the run has been interrupted: between two resources, never within one */
  throwIfInterrupted(): void;
  /** throws when this run may not change the resource: it is not in the plan */
  assertPlanned(resource: AnyResource): void;
  report(resource: AnyResource, status: ResourceStatus, changes: readonly Change[], ms: number): void;
  reportOutput(what: string, line: string): void;
}
/**
 * All probes go in ONE round trip. Under `--check` it ends with the diffs; otherwise what differs is applied in order,
 * and everything up to the next difference is probed again in the same trip as the apply, because the apply may have
 * changed it. After its apply a resource's own diff must be empty.
 * @throws KonvergeError Refused, ProbeFailed, CommandFailed, DidNotConverge, ConnectionLost, TimedOut, Interrupted
 */
export async function ensureAll(
  bench: EnsureContext,
  resources: readonly AnyResource[],
): Promise<readonly Outcome<unknown>[]> {
  bench.throwIfInterrupted();
  const seen: PriorChanges = { changed: (resource) => bench.changed.has(resource) };
  const states = await statesOf(bench, resources);
  for (const [i, resource] of resources.entries()) refuseLegacyApply(resource, { state: states[i] });
  for (const [i, resource] of resources.entries()) refuseOn(bench, resource, states[i]);
  const outcomes: Outcome<unknown>[] = [];
  for (const [i, resource] of resources.entries()) {
    const began = performance.now();
    refuseOn(bench, resource, states[i]);
    try {
      const changes = bench.check && resource.gate === true ? [] : resource.diff(states[i], seen);
      outcomes.push(await settle(bench, resources, states, i, changes, seen));
      if (resource.gate !== true && changes.length > 0) bench.changed.add(resource);
      bench.report(resource, statusOf(bench, resource, changes), changes, performance.now() - began);
    } catch (error) {
      const known = asKonvergeError(error).at({ resource: resourceTitle(resource) });
      bench.report(resource, 'failed', [], performance.now() - began);
      throw known;
    }
  }
  return outcomes;
}

/** Under `--check` nobody waits for a gate, and so nobody asks for it. */
export const isAsked = (resource: AnyResource, check: boolean): boolean =>
  !check || resource.gate !== true || resource.refuse !== undefined;

async function statesOf(bench: EnsureContext, resources: readonly AnyResource[]): Promise<unknown[]> {
  const asked = resources.filter((each) => isAsked(each, bench.check));
  const states = asked.length === 0 ? [] : parseStates(asked, await bench.probe(scriptsOf(asked)));
  return resources.map((each) => states[asked.indexOf(each)]);
}

/** @throws Refused when the resource says that this host is to be left alone */
function refuseOn(bench: EnsureContext, resource: AnyResource, state: unknown): void {
  const refusal = resource.refuse?.(state);
  if (refusal === undefined) return;
  bench.report(resource, 'failed', [], 0);
  throw refusal.at({ resource: resourceTitle(resource) });
}

function statusOf(bench: EnsureContext, resource: AnyResource, changes: readonly Change[]): ResourceStatus {
  if (changes.length === 0 || resource.gate === true) return 'ok';
  return bench.check ? 'would-change' : 'changed';
}

async function settle(
  bench: EnsureContext,
  resources: readonly AnyResource[],
  states: unknown[],
  i: number,
  changes: readonly Change[],
  seen: PriorChanges,
): Promise<Outcome<unknown>> {
  const resource = resources[i];
  if (resource === undefined || changes.length === 0) return { status: 'ok', out: undefined };
  if (bench.check) return { status: 'would-change', out: undefined };
  bench.throwIfInterrupted();
  await bench.beforeApply();
  if (resource.gate !== true) bench.assertPlanned(resource);
  const after: PriorChanges = { changed: (other) => other === resource || seen.changed(other) };
  const next = resources.findIndex((later, k) => k > i && later.diff(states[k], after).length > 0);
  const again = resources.slice(i, next === -1 ? resources.length : next + 1);
  const applied = await applyOnce(bench, resource, states[i], seen, again).finally(() => bench.afterApply());
  for (const [k, state] of applied.states.entries()) states[i + k] = state;
  const left = resource.diff(states[i], after);
  if (left.length > 0) throw notConverged(resource, left, applied.said);
  return applied.outcome;
}

const unchanged = { status: 'ok', out: undefined } as const;

interface Applied {
  /** what the last command of the apply printed */
  readonly said: string;
  readonly outcome: Outcome<unknown>;
  readonly states: readonly unknown[];
}

async function applyOnce(
  bench: EnsureContext,
  resource: AnyResource,
  state: unknown,
  seen: PriorChanges,
  again: readonly AnyResource[],
  retried = false,
): Promise<Applied> {
  const writer = writerFor(bench, again);
  try {
    const out = await resource.apply(writer, state, guardPriorChanges(resource, seen, state));
    const states = writer.states() ?? (await probeAgain(bench, again));
    const outcome = resource.gate === true ? unchanged : ({ status: 'changed', out } as const);
    return { outcome, states, said: writer.said() };
  } catch (error) {
    const known = asKonvergeError(error);
    if (known.code !== 'ConnectionLost' || retried) throw touchedBy(known, writer.wrote());
    // The apply may or may not have happened: ask the host, and apply only what is still missing, once.
    const states = await probeAgain(bench, again);
    const left = resource.diff(states[0], seen);
    if (left.length === 0) return { outcome: unchanged, states, said: '' };
    return applyOnce(bench, resource, states[0], seen, again, true);
  }
}

function touchedBy(error: KonvergeError, wrote: boolean): KonvergeError {
  return error.details.touched === undefined ? error.with({ touched: wrote }) : error;
}

const scriptsOf = (resources: readonly AnyResource[]): readonly Script[] => resources.map(({ probe }) => probe.script);

/** Never from what is remembered. */
async function probeAgain({ session }: EnsureContext, resources: readonly AnyResource[]): Promise<unknown[]> {
  return parseStates(resources, await session.run(scriptsOf(resources), { repeatable: true }));
}

function notConverged(resource: AnyResource, left: readonly Change[], said: string): KonvergeError {
  const still = left.map((change) => `${change.path} is ${change.from ?? 'absent'}, wished ${change.to ?? 'absent'}`);
  const isCommand = resource.kind === 'command';
  const message = isCommand
    ? 'it was run, exited 0, and its `unless` still does not hold'
    : `it was changed and is still not as wished: ${still.join('; ')}`;
  return didNotConverge(message, {
    ...(said === '' ? {} : { said }),
    fix: isCommand
      ? '`unless` must exit 0 once `run` has done its work: see what it said, and try both by hand'
      : 'something else on the host changes it back, or the host cannot do it; see what it said',
    place: { resource: resourceTitle(resource) },
  });
}
