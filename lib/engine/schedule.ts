import type { LimitFunction } from 'p-limit';
import pLimit from 'p-limit';
import { abortable, yieldToEventLoop } from '../core/async.ts';
import { asKonvergeError, type KonvergeError, refused } from '../core/errors.ts';
import { inFaultScope } from '../core/faults.ts';
import { currentRun } from '../core/run.ts';
import type { HostView } from '../inventory/types.ts';
import type { Stop } from '../report/events.ts';
import { getFinalChecks } from '../resources/final-checks.ts';
import { splitIntoBatches } from '../select/batches.ts';
import { attributeError } from './attribution.ts';
import { type BatchAction, type Completion, hasOwnPlays, type Invocation, isBatchStep } from './batch-step.ts';
import { withSourceLocation } from './caller.ts';
import { createLiveContext, forgetPrediction, type RunState } from './context.ts';
import { trackPackages } from './declared-packages.ts';
import type { Emit } from './emit.ts';
import { runFinalChecks } from './final-checks.ts';
import { holdNotes } from './held-notes.ts';
import type { ConnectedHost } from './host-pool.ts';
import { forgetOnceScripts } from './once-scripts.ts';
import { finishPostponedChanges } from './postponed/finish.ts';
import { type PlayPosition, prefetch } from './prefetch/prefetch.ts';
import { cachedProbes, type ProbeSource } from './prefetch/probe-cache.ts';
import type { HostStep, PreparedPlay } from './prepare.ts';
import { withProgramFix } from './results.ts';
import { trackChanges } from './role-changes.ts';
import { HostOrder, type HostProgress } from './rollback/host-order.ts';
import { noteLeftoverState } from './rollback/leftover-state.ts';
import { createTurns } from './rollback/turns.ts';
import { createSkippedPreview, type ListSkippedSteps } from './skipped-roles.ts';
import { type FinishedBatch, findStopReason } from './stop.ts';
import { during } from './waiting.ts';

/** The operator's answer to a `--step` prompt. */
export type StepAnswer = 'run' | 'skip' | 'quit';

/** A run in progress. */
export interface ScheduledRun extends RunState {
  readonly forks: number;
  /** Absent with `konverge/testing`. */
  readonly invocation?: Invocation;
  /** Aborted when the run must stop waiting for running roles. */
  readonly abandoned: AbortSignal;
  readonly failedHosts: Set<string>;
  fail(host: string, play: string | undefined, error: KonvergeError): void;
  /** Set with `--step`. Prompts the operator before a role runs. */
  readonly confirmRole?: (play: string, role: string) => Promise<StepAnswer>;
  /** Set if the run leaves out roles of the playbook. */
  readonly listSkippedSteps?: ListSkippedSteps | undefined;
  /** Counts roles that were not reached or that the operator declined. */
  skip(host: string, count: number): void;
}

interface RunningPlay extends PlayPosition {
  /** The errors that roles have found on other hosts than their own. Those hosts fail at the end of the play. */
  readonly blamed: Map<string, KonvergeError>;
  /** The hosts that had not failed when the play started. */
  readonly hosts: readonly HostView[];
  /** Set once a step has ended the run. */
  stop?: Stop;
}

/**
 * Runs plays, batches and each host's roles in order, and the hosts of a batch in parallel. A host that fails is dropped
 * and the others continue. The run stops when a whole batch fails, or more of it than the play allows.
 * @returns why the run has stopped, if it has
 */
export async function runPlays(given: ScheduledRun, plays: readonly PreparedPlay[]): Promise<Stop | undefined> {
  const { listSkippedSteps } = given;
  const run = { ...given, previewSkipped: listSkippedSteps && createSkippedPreview(given, listSkippedSteps) };
  const owner = currentRun();
  owner.hosts = [...new Set([...run.inventory, ...plays.flatMap(({ hosts }) => hosts)])];
  const notes = holdNotes(run, run.abandoned);
  const turns = createTurns(new HostOrder());
  try {
    const packages = trackPackages(run, plays);
    const stop = await runInOrder({ ...run, emit: notes.emit, packages, turns, plays }, plays);
    await finishPostponedChanges({ ...run, plays });
    await noteLeftoverState(run, turns.order.listUnconfirmed(), run.abandoned);
    return stop;
  } finally {
    await runFinalChecks(run, [...getFinalChecks().keys()]);
    await notes.release();
    owner.stage = {};
  }
}

async function runInOrder(run: ScheduledRun, plays: readonly PreparedPlay[]): Promise<Stop | undefined> {
  for (const [i, play] of plays.entries()) {
    const startedAt = performance.now();
    const hosts = play.hosts.filter((host) => !run.failedHosts.has(host.name));
    skipHosts(
      run,
      play,
      play.hosts.filter((host) => run.failedHosts.has(host.name)),
    );
    if (hosts.every((host) => play.stepsOn(host).length === 0)) continue;
    run.emit({ type: 'play-start', play: play.title, hosts: hosts.map((host) => host.name) });
    const blamed = new Map<string, KonvergeError>();
    const stop = await runPlay(run, { play, later: plays.slice(i + 1), blamed, hosts });
    // A host fails only once, and its own error comes first.
    for (const [host, error] of blamed) if (!run.failedHosts.has(host)) run.fail(host, play.title, error);
    run.emit({ type: 'play-end', play: play.title, ms: performance.now() - startedAt });
    if (stop === undefined) continue;
    skipPlays(run, plays.slice(i + 1));
    return stop;
  }
  return undefined;
}

/** Runs the `oneByOne` hosts and the other hosts as two concurrent lanes. Returns why the run must stop, if it must. */
async function runPlay(run: ScheduledRun, position: RunningPlay): Promise<Stop | undefined> {
  const { serial, throttle, oneByOne } = position.play.options;
  const names = new Set(oneByOne?.hosts.map(({ name }) => name));
  const sequential = position.hosts.filter(({ name }) => names.has(name));
  const others = position.hosts.filter(({ name }) => !names.has(name));
  const limit = pLimit(Math.min(run.forks, throttle ?? run.forks));
  const extraHosts = serial === undefined ? sequential.length : 0;
  const oneAtATime = { batches: splitIntoBatches(sequential, 1), limit: pLimit(1), isSequential: true, extraHosts: 0 };
  const [first, second] = await Promise.all([
    // This lane holds one slot throughout; otherwise each of its hosts would queue behind all other hosts.
    limit(() => runLane(run, position, oneAtATime)),
    runLane(run, position, { batches: splitIntoBatches(others, serial), limit, isSequential: false, extraHosts }),
  ]);
  return first ?? second;
}

interface Lane extends Omit<FinishedBatch, 'hosts'> {
  readonly batches: readonly (readonly HostView[])[];
  readonly limit: LimitFunction;
}

async function runLane(run: ScheduledRun, position: RunningPlay, lane: Lane): Promise<Stop | undefined> {
  const { play } = position;
  for (const [i, hosts] of lane.batches.entries()) {
    await runBatch(run, position, hosts, lane.limit);
    const names = hosts.map(({ name }) => name);
    if (lane.isSequential || play.options.serial !== undefined)
      await runFinalChecks(run, names, ({ endsBatch }) => endsBatch === true);
    const stop = position.stop ?? findStopReason(play.options, position.hosts, { ...lane, hosts }, run.failedHosts);
    if (stop === undefined) continue;
    skipHosts(run, play, lane.batches.slice(i + 1).flat());
    return stop;
  }
  return undefined;
}

/** A host that has reached a `BatchStep`. */
interface WaitingHost {
  readonly host: HostView;
  readonly step: HostStep;
  readonly action: BatchAction<unknown>;
}

/** Pauses at each `BatchStep`, and is resumed with the result of its action. */
type HostRun<Result = void> = AsyncGenerator<WaitingHost, Result, Promise<unknown> | undefined>;

/** A waiting host holds no slot. Once all have stopped, the earliest step runs for those that wait for it. */
async function runBatch(
  run: ScheduledRun,
  position: RunningPlay,
  hosts: readonly HostView[],
  limit: LimitFunction,
): Promise<void> {
  const { play } = position;
  const waiting = new Map<HostView, WaitingHost & { readonly hostRun: HostRun }>();
  const progress = new Map(hosts.map((host) => [host, followHost(run, play, host)]));
  const advance = async (host: HostView, hostRun: HostRun, result?: Promise<unknown>): Promise<void> => {
    const next = await limit(() => {
      progress.get(host)?.setRunning(true);
      return hostRun.next(result).finally(() => progress.get(host)?.setRunning(false));
    });
    if (next.done === true) waiting.delete(host);
    else waiting.set(host, { ...next.value, hostRun });
  };

  await Promise.all(
    hosts.map(async (host) => {
      const steps = play.stepsOn(host);
      if (steps.length > 0 && canConnectEarly(run, steps)) await preconnect(run, host, progress.get(host));
      await advance(host, runHost(run, position, host, progress.get(host)));
    }),
  );

  for (;;) {
    const all = hosts.flatMap((host) => waiting.get(host) ?? []);
    const [first] = all.toSorted((a, b) => (a.step.index ?? 0) - (b.step.index ?? 0));
    if (first === undefined) return;

    const members = all.filter(({ step }) => step.index === first.step.index);
    const result = abortable(runAction(run, play, first, members, limit.concurrency), run.abandoned);
    await result.catch(() => undefined);
    await Promise.all(members.map(({ host, hostRun }) => advance(host, hostRun, result)));
  }
}

function followHost({ turns }: ScheduledRun, play: PreparedPlay, host: HostView): HostProgress | undefined {
  const roles = play.stepsOn(host).map(({ role }) => role);
  return turns?.order.follow(host.name, play.title, roles);
}

async function runAction(
  run: ScheduledRun,
  play: PreparedPlay,
  { action, step: { role, tags: stepTags, listHosts } }: WaitingHost,
  waiting: readonly WaitingHost[],
  forks: number,
): Promise<unknown> {
  const [invocation, signal] = [requireInvocation(run, role), run.abandoned];
  run.throwIfInterrupted();
  const members = waiting.map(({ host, step }) => ({ host, vars: step.prepared.vars }));
  // The first tag of a step is its name.
  const tags = [...(play.options.tags ?? []), ...stepTags.slice(1)];
  return action.run({ run, signal, invocation, role, play, tags, hosts: listHosts?.() ?? [], forks, members });
}

function requireInvocation({ invocation }: ScheduledRun, role: string): Invocation {
  if (invocation === undefined) throw refused(`${role} cannot run on test hosts`, { fix: 'run it from a playbook' });
  return invocation;
}

/** The operator may decline a role, and a program with plays of its own may not use the host. */
const canConnectEarly = (run: ScheduledRun, [first]: readonly HostStep[]): boolean =>
  run.confirmRole === undefined && (first === undefined || !hasOwnPlays(first.prepared));

/** Connects before taking a slot, so that an unresponsive host does not block others. `runHost` reports any error. */
async function preconnect(run: ScheduledRun, host: HostView, progress?: HostProgress): Promise<void> {
  try {
    run.throwIfInterrupted();
    const { pendingRollbacks = [] } = await connect(run, host.name);
    progress?.setConnected(pendingRollbacks);
  } catch {}
}

const connect = (run: ScheduledRun, host: string): Promise<ConnectedHost> =>
  during(run.startActivity?.({ host, what: 'the connection, lock and facts' }), () =>
    abortable(run.pool.open(host), run.abandoned),
  );

/** Never rejects, because the other hosts would keep running unobserved. */
async function* runHost(run: ScheduledRun, position: RunningPlay, host: HostView, progress?: HostProgress): HostRun {
  const { play } = position;
  const steps = play.stepsOn(host);
  let completed = 0;
  try {
    run.throwIfInterrupted();
    if (canConnectEarly(run, steps)) {
      const end = run.startActivity?.({ host: host.name, what: "the state of its roles' resources" });
      await during(end, () => prefetch(run, position, host));
    }

    for (const step of steps) {
      if ((yield* runStep(run, position, host, step)) === 'stopped') {
        position.stop = {
          cause: 'step',
          reason: `${step.role} has ended early, because a whole batch of its hosts failed`,
        };
        run.skip(host.name, steps.length - completed);
        return;
      }
      completed += 1;
      progress?.finishRole();
    }
  } catch (thrown) {
    const error = asKonvergeError(thrown);
    progress?.fail();
    if (error.code === 'Interrupted') run.failedHosts.add(host.name);
    run.skip(host.name, steps.length - completed - 1);
    run.fail(host.name, play.title, error.at({ host: host.name }));
  }
}

async function* runStep(run: ScheduledRun, position: RunningPlay, view: HostView, step: HostStep): HostRun<Completion> {
  const unlessAbandoned = <T>(work: Promise<T>): Promise<T> => abortable(work, run.abandoned);
  const host = view.name;
  const play = position.play.title;
  const { role } = step;

  const answer = run.confirmRole && (await unlessAbandoned(run.confirmRole(play, role)));
  // Answering `quit` has already requested a stop.
  if (answer === 'quit') run.throwIfInterrupted();
  if (answer !== undefined && answer !== 'run') {
    run.skip(host, 1);
    run.emit({ type: 'note', host, role, text: 'not run, because it was declined at the --step prompt' });
    return 'completed';
  }

  const connected = hasOwnPlays(step.prepared) ? undefined : await connect(run, host);
  // All hosts of a play reach this point at the same moment.
  await yieldToEventLoop();

  const startedAt = performance.now();
  const countTrips = (): number => connected?.session.trips ?? 0;
  const tripsBefore = countTrips();
  run.emit({ type: 'role-start', host, play, role });
  const end = run.startActivity?.({ host, role, what: 'the role' });

  try {
    if ((yield* runBatchStep(run, view, step)) === 'stopped') return 'stopped';
    if (connected !== undefined && !(await unlessAbandoned(tryRoleFromCache(run, connected, step))))
      await unlessAbandoned(runRole(run, connected, step)).catch((error: unknown) =>
        blame(run, position, host, asKonvergeError(error)),
      );
  } finally {
    end?.();
  }

  const ms = performance.now() - startedAt;
  run.emit({ type: 'role-end', host, play, role, ms, trips: countTrips() - tripsBefore });
  return 'completed';
}

/** Waits for the action of a `BatchStep`, and does nothing for another step. */
async function* runBatchStep(run: ScheduledRun, host: HostView, step: HostStep): HostRun<Completion> {
  if (!isBatchStep(step.prepared)) return 'completed';
  const { role } = step;
  const { action } = step.prepared;
  try {
    const member = await abortable(action.join(run, host.name, role, requireInvocation(run, role)), run.abandoned);
    const result = await (yield { host, step, action });
    return await abortable(member.finish(result), run.abandoned);
  } catch (error) {
    throw asKonvergeError(error).at({ role });
  }
}

/** Records the findings about other hosts. @throws what remains for `host` */
function blame(run: ScheduledRun, { play, blamed }: RunningPlay, host: string, error: KonvergeError): void {
  const { own, others } = attributeError(
    error,
    (other) => other !== host && (run.failedHosts.has(other) || play.hosts.some(({ name }) => name === other)),
  );
  for (const [other, failure] of others) blamed.set(other, failure);
  if (own !== undefined) throw own;
}

/** @throws the role's error, with its location */
async function runRole(run: RunState, connected: ConnectedHost, step: HostStep, probes?: ProbeSource): Promise<void> {
  const changes = trackChanges(run.emit);
  const live = createLiveContext({ ...run, emit: changes.emit }, connected, step, probes);
  const { context, calls, failures, turns } = live;
  const explain = (error: KonvergeError): KonvergeError =>
    changes.annotate(withProgramFix(error, run.suggestProgramFix));
  const place = { host: connected.host.name, role: step.role };
  const reportRescued = (thrown?: KonvergeError): void => {
    for (const error of failures.rescued(thrown)) run.emit({ type: 'rescued', ...place, error: explain(error) });
  };

  try {
    await inFaultScope(place, () => step.prepared.run(context));
    await calls.finish();
  } catch (error) {
    await calls.finish().catch(() => undefined);
    turns?.finish(false);
    reportRescued(asKonvergeError(error));
    throw withSourceLocation(explain(asKonvergeError(error)).at(place));
  }

  turns?.finish(true);
  reportRescued();
}

/**
 * Runs the role against prefetched results. If it completes, emits its events and returns true. If it needs to apply a
 * change, fails or polls, returns false without writing or emitting anything; it must then run with live probes.
 */
async function tryRoleFromCache(run: RunState, connected: ConnectedHost, step: HostStep): Promise<boolean> {
  const { probeCache } = run;
  const prefetched = probeCache.prefetched.get(connected.host.name);
  if (prefetched === undefined || probeCache.isWritten(connected.host.name)) return false;
  const buffered: Parameters<Emit>[0][] = [];
  const emit: Emit = (event) => void buffered.push(event);
  const { promise: ended, resolve } = Promise.withResolvers<boolean>();
  const probes = cachedProbes(probeCache, prefetched.generation, () => resolve(false));
  runRole({ ...run, emit }, connected, step, probes).then(
    () => resolve(true),
    () => resolve(false),
  );

  const isComplete = await ended;
  if (!isComplete) forgetOnceScripts(probes);
  for (const event of buffered) {
    if (isComplete) run.emit(event);
    else if (event.type === 'resource' && event.status === 'would-change') forgetPrediction(run.history, event);
  }
  return isComplete;
}

export function skipPlays(run: ScheduledRun, plays: readonly PreparedPlay[]): void {
  for (const play of plays) skipHosts(run, play, play.hosts);
}

function skipHosts(run: ScheduledRun, play: PreparedPlay, hosts: readonly HostView[]): void {
  for (const host of hosts) run.skip(host.name, play.stepsOn(host).length);
}
