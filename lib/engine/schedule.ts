import pLimit, { type LimitFunction } from 'p-limit';
import { abortable } from '../core/async.ts';
import { asKonvergeError, type KonvergeError } from '../core/errors.ts';
import { yieldToEventLoop } from '../core/event-loop.ts';
import type { HostView } from '../inventory/types.ts';
import { exceedsFailureLimit, splitIntoBatches } from '../select/batches.ts';
import type { RunState } from './context.ts';
import { lookAhead, type Now } from './prefetch/prefetch.ts';
import type { HostStep, PreparedPlay } from './prepare.ts';
import { nothingToDo, runRole } from './run-role.ts';

/** What the operator says to a role of a play, where he is asked. */
export type StepAnswer = 'run' | 'skip' | 'quit';

/** A run under way: what all its plays share, and the hosts it has lost. */
export interface Run extends RunState {
  readonly forks: number;
  /** aborted when the operator will not wait for a role's end */
  readonly abandoned: AbortSignal;
  readonly failedHosts: Set<string>;
  fail(host: string, play: string | undefined, error: KonvergeError): void;
  /** with `--step`: what the operator says of this role */
  readonly confirmRole?: (play: string, role: string) => Promise<StepAnswer>;
  /** roles that were not reached, or not wanted */
  skip(host: string, count: number): void;
}

/**
 * Plays in order, batches in order, the hosts of a batch in parallel, roles in order on each host. A host that fails
 * leaves the run; the others go on. The run stops when a whole batch is lost, or more of it than the play allows.
 */
export async function runPlays(run: Run, plays: readonly PreparedPlay[]): Promise<void> {
  for (const [i, play] of plays.entries()) {
    const began = performance.now();
    const hosts = play.hosts.filter((host) => !run.failedHosts.has(host.name));
    if (hosts.every((host) => play.stepsOn(host).length === 0)) continue;
    run.emit({ type: 'play-start', play: play.title, hosts: hosts.map((host) => host.name) });
    const goOn = await runPlay(run, { play, later: plays.slice(i + 1) }, hosts);
    run.emit({ type: 'play-end', play: play.title, ms: performance.now() - began });
    if (!goOn) return skipRest(run, plays.slice(i + 1));
  }
}

/** false = the run stops here */
async function runPlay(run: Run, now: Now, hosts: readonly HostView[]): Promise<boolean> {
  const { serial, throttle, oneByOne, anyErrorsFatal = false } = now.play.options;
  const names = new Set(oneByOne?.hosts.map(({ name }) => name));
  const single = hosts.filter(({ name }) => names.has(name));
  const others = hosts.filter(({ name }) => !names.has(name));
  const limit = pLimit(Math.min(run.forks, throttle ?? run.forks));
  const isFatal = (): boolean => anyErrorsFatal && hosts.some(({ name }) => run.failedHosts.has(name));
  const lanes = await Promise.all([
    // They keep one slot among them: else each would wait behind all the others.
    limit(() => runBatches(run, now, splitIntoBatches(single, 1), { limit: pLimit(1), isFatal, beside: 0 })),
    runBatches(run, now, splitIntoBatches(others, serial), {
      limit,
      isFatal,
      beside: serial === undefined ? single.length : 0,
    }),
  ]);
  return lanes.every(Boolean);
}

/** How the batches of a play go. */
interface Pace {
  readonly limit: LimitFunction;
  /** no batch begins any more */
  readonly isFatal: () => boolean;
  /** hosts of the other lane that count as part of each batch: an only worker that fails is not all of a play */
  readonly beside: number;
}

async function runBatches(run: Run, now: Now, lane: readonly (readonly HostView[])[], pace: Pace): Promise<boolean> {
  const { play } = now;
  const { maxFailPercent = 100 } = play.options;
  for (const batch of lane) {
    await Promise.all(
      batch.map(async (host) => {
        if (run.confirmRole === undefined && play.stepsOn(host).length > 0) await call(run, host);
        await pace.limit(() => runHost(run, now, host));
      }),
    );
    const failed = batch.filter((host) => run.failedHosts.has(host.name)).length;
    if (pace.isFatal() || exceedsFailureLimit(failed, batch.length + pace.beside, maxFailPercent)) return false;
  }
  return true;
}

/** Who does not answer keeps nobody from working. Why it does not is told when it is its turn. */
async function call(run: Run, host: HostView): Promise<void> {
  try {
    run.throwIfInterrupted();
    await abortable(run.pool.open(host.name), run.abandoned);
  } catch {}
}

/** Never rejects: p-limit would leave the other hosts running unseen. */
async function runHost(run: Run, now: Now, host: HostView): Promise<void> {
  const { play } = now;
  const steps = play.stepsOn(host);
  let done = 0;
  try {
    run.throwIfInterrupted();
    if (run.confirmRole === undefined) await lookAhead(run, now, host);
    for (const step of steps) {
      await abortable(runStep(run, play.title, host, step), run.abandoned);
      done += 1;
    }
  } catch (error) {
    const known = asKonvergeError(error);
    if (known.code === 'Interrupted') run.failedHosts.add(host.name);
    run.skip(host.name, steps.length - done - 1);
    run.fail(host.name, play.title, known.at({ host: host.name }));
  }
}

async function runStep(run: Run, play: string, host: HostView, step: HostStep): Promise<void> {
  const consent = await run.confirmRole?.(play, step.role);
  // To quit is to ask for a stop.
  if (consent === 'quit') run.throwIfInterrupted();
  if (consent !== undefined && consent !== 'run') return run.skip(host.name, 1);
  const opened = await run.pool.open(host.name);
  // A play begins on all its hosts at once.
  await yieldToEventLoop();
  const began = performance.now();
  const trips = opened.session.trips;
  run.emit({ type: 'role-start', host: host.name, play, role: step.role });
  if (!(await nothingToDo(run, opened, step))) await runRole(run, opened, step);
  const ms = performance.now() - began;
  run.emit({ type: 'role-end', host: host.name, play, role: step.role, ms, trips: opened.session.trips - trips });
}

function skipRest(run: Run, plays: readonly PreparedPlay[]): void {
  for (const play of plays) {
    for (const host of play.hosts) run.skip(host.name, play.stepsOn(host).length);
  }
}
