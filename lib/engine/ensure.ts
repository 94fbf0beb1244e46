import type { Session } from '../connection/session.ts';
import { asKonvergeError, didNotConverge, type KonvergeError } from '../core/errors.ts';
import { listNamedChanges } from '../report/changes.ts';
import type { ResourceStatus } from '../report/events.ts';
import type { AnyResource, Change, CommandResult, Outcome, PriorChanges } from '../resources/contract.ts';
import { prepareChange, touchStamp } from '../resources/handlers/watch.ts';
import { leftoverNote } from '../resources/incomplete-output.ts';
import { withCheckOutput } from '../resources/unless.ts';
import type { Script } from '../script/sh.ts';
import type { ApplyQueue } from './apply-queue.ts';
import { guardPriorChanges, refuseLegacyApply } from './apply-signature.ts';
import type { ConflictTracker } from './conflicts.ts';
import { describeChanges, parseStates, resourceTitle } from './results.ts';
import { collectWatches, type Watches } from './watches.ts';
import { findChangesForRoot, predictChanges, type UnprivilegedUser } from './without-root.ts';
import { createWriter } from './writer.ts';

/** Connects `ensure` to one host and to the run. */
export interface EnsureContext {
  readonly session: Session;
  readonly check: boolean;
  readonly unprivileged?: UnprivilegedUser | undefined;
  /** Runs read-only scripts and returns one result for each. @throws like `Session.run` */
  probe(scripts: readonly Script[]): Promise<readonly CommandResult[]>;
  /** Resolves when the apply may start, and invalidates the host's cached probe results. */
  beforeApply(): Promise<void>;
  afterApply(): void;
  /** Shared with the roles of other hosts that act on this one. */
  readonly applyQueue?: ApplyQueue;
  /** The resources that have changed in this run, or would have with `--check`. */
  readonly changed: WeakSet<AnyResource>;
  /** The watches of handlers in the role's other `ensure` calls. */
  readonly watches?: Watches | undefined;
  readonly conflicts?: ConflictTracker;
  note?(text: string): void;
  refreshFacts?(): Promise<void> | undefined;
  /** Called between resources, never during an apply. */
  throwIfInterrupted(): void;
  /** Throws if the run applies a plan that does not include the resource. */
  assertPlanned(resource: AnyResource): void;
  report(resource: AnyResource, status: ResourceStatus, changes: readonly Change[], ms: number): void;
  reportOutput(command: string, line: string): void;
}

/**
 * Probes all resources in one round trip and, unless `--check` is set, applies those that differ, in order. An apply may
 * affect later resources, so everything up to the next difference is probed again in the same round trip as the apply.
 * A resource's diff must be empty after its apply. If the role of another host has changed this host in the meantime,
 * the remaining resources are probed again before an apply.
 * @throws KonvergeError Refused, ProbeFailed, CommandFailed, DidNotConverge, ConnectionLost, TimedOut, Interrupted
 */
export async function ensureAll(
  context: EnsureContext,
  resources: readonly AnyResource[],
): Promise<readonly Outcome<unknown>[]> {
  context.throwIfInterrupted();
  const prior: PriorChanges = {
    changed: (resource) => context.changed.has(resource),
    check: context.check,
    unprivilegedUid: context.unprivileged?.uid,
  };
  const { applyQueue } = context;
  let knownApplies = applyQueue?.completed() ?? 0;
  const states = await probeStates(context, resources);
  for (const [i, resource] of resources.entries()) refuseLegacyApply(resource, { state: states[i] });
  for (const [i, resource] of resources.entries()) throwIfRefused(context, resource, states[i]);
  if (context.unprivileged !== undefined)
    await refuseChangesForRoot(context, context.unprivileged, resources, states, prior);
  const outcomes: Outcome<unknown>[] = [];
  for (const [i, resource] of resources.entries()) {
    const startedAt = performance.now();
    throwIfRefused(context, resource, states[i]);
    const finish = async (found: readonly Change[]): Promise<void> => {
      const changes = found.length === 0 ? found : await explainChanges(context, resource, found);
      const isNotifying = changes.length > 0 && notifies(resource, states[i], prior);
      outcomes.push(await converge(context, resources, states, i, changes, prior));
      const isUpToDate = changes.length === 0 || !context.check;
      if (isUpToDate) for (const text of resource.probe.notes?.(states[i]) ?? []) context.note?.(text);
      if (resource.gate !== true && isNotifying) context.changed.add(resource);
      if (resource.gate !== true) context.conflicts?.record(resource, changes.length > 0);
      context.report(resource, resourceStatus(context, resource, changes), changes, performance.now() - startedAt);
    };
    try {
      const found = listChanges(context, resource, states[i], prior);
      if (applyQueue === undefined || context.check || found.length === 0 || !writesToHost(resource)) {
        await finish(found);
        continue;
      }
      // A pass on cached probes ends here, before it can block the queue.
      await context.beforeApply();
      await applyQueue.run(async () => {
        const isOutdated = applyQueue.completed() !== knownApplies;
        knownApplies = applyQueue.completed() + 1;
        if (!isOutdated) return finish(found);
        states.splice(i, states.length, ...(await reprobe(context, resources.slice(i))));
        const refusal = resource.refuse?.(states[i]);
        if (refusal !== undefined) throw refusal;
        return finish(listChanges(context, resource, states[i], prior));
      });
    } catch (error) {
      context.report(resource, 'failed', [], performance.now() - startedAt);
      throw asKonvergeError(error).at({ resource: resourceTitle(resource) });
    }
  }
  if (!context.check) await context.conflicts?.verify(resources, (earlier) => findDiffering(context, earlier, prior));
  return outcomes;
}

/** A resource that waits must not delay the changes of other hosts, on which it may depend. */
const writesToHost = ({ gate, concurrent }: AnyResource): boolean => gate !== true && concurrent !== true;

const notifies = (resource: AnyResource, state: unknown, prior: PriorChanges): boolean =>
  resource.probe.notifies?.(state, prior) ?? true;

function listChanges(
  context: EnsureContext,
  resource: AnyResource,
  state: unknown,
  prior: PriorChanges,
): readonly Change[] {
  if (!context.check) return resource.diff(state, prior);
  if (resource.gate === true) return [];
  const changes = resource.diff(state, prior);
  return changes.length > 0 ? changes : (context.conflicts?.predict(resource) ?? []);
}

async function explainChanges(
  context: EnsureContext,
  resource: AnyResource,
  changes: readonly Change[],
): Promise<readonly Change[]> {
  if (resource.explain === undefined) return changes;
  context.throwIfInterrupted();
  // A pass on cached probes ends here, so that the work is done once.
  if (!context.check) await context.beforeApply();
  const reader = createWriter(context.session, [], () => {});
  const explained = await resource.explain(reader, changes).catch((error: unknown) => {
    throw asKonvergeError(error).with({ touched: false });
  });
  return explained.length === 0 ? changes : explained;
}

async function findDiffering(
  context: EnsureContext,
  resources: readonly AnyResource[],
  prior: PriorChanges,
): Promise<readonly AnyResource[]> {
  const states = await reprobe(context, resources);
  return resources.filter((resource, i) => resource.diff(states[i], prior).length > 0);
}

/** `--check` never waits, so it probes a wait only if that resource can also refuse. */
export const needsProbe = (resource: AnyResource, check: boolean): boolean =>
  !check || resource.gate !== true || resource.refuse !== undefined;

async function probeStates(context: EnsureContext, resources: readonly AnyResource[]): Promise<unknown[]> {
  const probed = resources.filter((resource) => needsProbe(resource, context.check));
  const results = probed.length === 0 ? [] : await context.probe(probeScripts(probed));
  for (const [i, resource] of probed.entries()) {
    const leftover = results[i]?.leftover;
    if (leftover !== undefined) context.note?.(leftoverNote(`the check of ${resourceTitle(resource)}`, leftover));
  }
  const states = parseStates(probed, results);
  return resources.map((resource) => states[probed.indexOf(resource)]);
}

function throwIfRefused(context: EnsureContext, resource: AnyResource, state: unknown): void {
  const refusal = resource.refuse?.(state);
  if (refusal === undefined) return;
  context.report(resource, 'failed', [], 0);
  throw refusal.at({ resource: resourceTitle(resource) });
}

async function refuseChangesForRoot(
  context: EnsureContext,
  user: UnprivilegedUser,
  resources: readonly AnyResource[],
  states: readonly unknown[],
  prior: PriorChanges,
): Promise<void> {
  const changing = predictChanges(resources, states, prior);
  const found = await findChangesForRoot(user, changing, (scripts) => context.probe(scripts));
  for (const { resource, error, isCertain } of found) {
    if (isCertain || !context.check) {
      context.report(resource, 'failed', [], 0);
      throw error.at({ resource: resourceTitle(resource) });
    }
    context.note?.(`${resourceTitle(resource)} may be up to date; if not, ${error.message}; ${error.details.fix}`);
  }
}

function resourceStatus(context: EnsureContext, resource: AnyResource, changes: readonly Change[]): ResourceStatus {
  if (changes.length === 0 || resource.gate === true) return 'ok';
  return context.check ? 'would-change' : 'changed';
}

/** Applies `resources[i]` if it has changes, and updates `states` with the new probe results. */
async function converge(
  context: EnsureContext,
  resources: readonly AnyResource[],
  states: unknown[],
  i: number,
  changes: readonly Change[],
  prior: PriorChanges,
): Promise<Outcome<unknown>> {
  const resource = resources[i];
  if (resource === undefined || changes.length === 0) return unchanged;
  if (context.check) return { status: 'would-change', out: undefined };
  context.throwIfInterrupted();
  await context.beforeApply();
  if (resource.gate !== true) context.assertPlanned(resource);
  if (notifies(resource, states[i], prior)) await notifyHandlers(context, resource, resources);
  const afterApply: PriorChanges = {
    unprivilegedUid: prior.unprivilegedUid,
    changed: (other) => other === resource || prior.changed(other),
  };
  const next = resources.findIndex((later, k) => k > i && later.diff(states[k], afterApply).length > 0);
  const toReprobe = resources.slice(i, next === -1 ? resources.length : next + 1);
  const applied = await apply(context, resource, states[i], prior, toReprobe).finally(() => context.afterApply());
  for (const [k, state] of applied.states.entries()) states[i + k] = state;
  const remaining = resource.diff(states[i], afterApply);
  if (remaining.length > 0) throw convergenceError(resource, remaining, applied.output, states[i]);
  if (resource.invalidatesFacts === true) await context.refreshFacts?.();
  return applied.outcome;
}

/** Records a change on the host before it is made, if a handler depends on it. */
async function notifyHandlers(
  context: EnsureContext,
  resource: AnyResource,
  call: readonly AnyResource[],
): Promise<void> {
  const watch = collectWatches(call, context.watches).get(resourceTitle(resource));
  if (watch === undefined) return;
  const prepare = (): Promise<void> =>
    prepareChange(
      createWriter(context.session, [], () => {}),
      { ...watch, resource },
      watch.handlers,
    );
  await prepare().catch((error: unknown) =>
    asKonvergeError(error).code === 'ConnectionLost' ? prepare() : Promise.reject(error),
  );
}

const unchanged = { status: 'ok', out: undefined } as const;

interface ApplyResult {
  /** The output of the last command. */
  readonly output: string;
  readonly outcome: Outcome<unknown>;
  readonly states: readonly unknown[];
}

async function apply(
  context: EnsureContext,
  resource: AnyResource,
  state: unknown,
  prior: PriorChanges,
  toReprobe: readonly AnyResource[],
  isRetry = false,
): Promise<ApplyResult> {
  const stamp = notifies(resource, state, prior) ? touchStamp(resource) : undefined;
  const writer = createWriter(context.session, toReprobe, (what, line) => context.reportOutput(what, line), stamp);
  try {
    const out = await resource.apply(writer, state, guardPriorChanges(resource, prior, state));
    const states = writer.states() ?? (await reprobe(context, toReprobe));
    const outcome = resource.gate === true ? unchanged : ({ status: 'changed', out } as const);
    return { outcome, states, output: writer.lastOutput() };
  } catch (thrown) {
    const error = asKonvergeError(thrown);
    if (error.code !== 'ConnectionLost' || isRetry) {
      throw error.details.touched === undefined ? error.with({ touched: writer.hasWritten() }) : error;
    }
    // The apply may or may not have taken effect. Probe again, and retry once if there is still a difference.
    const states = await reprobe(context, toReprobe);
    if (resource.diff(states[0], prior).length === 0) return { outcome: unchanged, states, output: '' };
    return apply(context, resource, states[0], prior, toReprobe, true);
  } finally {
    for (const text of writer.notes()) context.note?.(text);
  }
}

const probeScripts = (resources: readonly AnyResource[]): Script[] => resources.map(({ probe }) => probe.script);

/** Probes the host directly, bypassing the cache. */
async function reprobe({ session }: EnsureContext, resources: readonly AnyResource[]): Promise<unknown[]> {
  return parseStates(resources, await session.run(probeScripts(resources), { repeatable: true }));
}

function convergenceError(
  resource: AnyResource,
  remaining: readonly Change[],
  output: string,
  state: unknown,
): KonvergeError {
  const said = withCheckOutput(output, state);
  const details = { ...(said === '' ? {} : { said }), place: { resource: resourceTitle(resource) } };
  if (resource.kind === 'command') {
    return didNotConverge('the command exited 0, but its `unless` check still fails', {
      ...details,
      fix: 'run both scripts on the host: `unless` must exit 0 after `run` has succeeded',
    });
  }
  if (resource.kind === 'gate') {
    return didNotConverge(`the condition held only for a moment: ${resource.id}`, {
      ...details,
      fix: 'a pod or service that keeps crashing causes this: check its restarts and its log, then run again',
    });
  }
  return didNotConverge(
    `still differs from the desired state after apply: ${describeChanges(listNamedChanges({ id: resource.id, changes: remaining }))}`,
    {
      ...details,
      fix: 'check whether another process on the host reverts the change, or the host does not support it',
    },
  );
}
