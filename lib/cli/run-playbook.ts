import { createHostPool, type HostPool, type HostPoolOptions } from '../engine/host-pool.ts';
import { handleInterrupts, type InterruptHandler, interruptedByUser } from '../engine/interrupt.ts';
import { createProbeCache } from '../engine/prefetch/probe-cache.ts';
import type { PreparedPlay } from '../engine/prepare.ts';
import { createRecapCounter, type RecapCounter } from '../engine/recap.ts';
import { createEmitter, type Emit } from '../engine/emit.ts';
import { type Run, runPlays } from '../engine/schedule.ts';
import { withoutLeavingHosts } from '../inventory/index.ts';
import type { Host, HostView } from '../inventory/types.ts';
import type { Recap, RunEvent } from '../report/events.ts';
import { combineViews, createView, printToStderr, type View } from '../report/index.ts';
import { applyPlan } from '../state/apply-plan.ts';
import { createJournalRecorder, type JournalRecorder, type ResumedRun } from '../state/journal-recorder.ts';
import { collectPlannedChanges, type Plan, writePlan } from '../state/plan-file.ts';
import { formatHostProgress } from '../state/progress.ts';
import { buildResumeNotes } from '../state/resume.ts';
import type { SelectionFlags } from '../state/selection.ts';
import { collectCredentials, type HostCredentials } from './credentials.ts';
import type { Flags } from './flags.ts';
import { createStepPrompt } from './prompts.ts';
import { formatResumeHint } from './resume-hint.ts';

/** A playbook that is about to run: selected, prepared, nothing contacted yet. */
export interface PreparedRun {
  readonly playbook: string;
  readonly flags: Flags;
  readonly selection: SelectionFlags;
  readonly inventory: readonly Host[];
  readonly inventoryFile: string;
  /** see `codeOf` */
  readonly code: string;
  readonly plays: readonly PreparedPlay[];
  /** with `--plan` */
  readonly plan?: Plan | undefined;
  /** with `--resume` */
  readonly resumed?: ResumedRun | undefined;
}

/** Runs the plays and shows what happens. What it returns is the exit code. */
export async function runPlaybook(work: PreparedRun): Promise<number> {
  const { flags, inventory, plays } = work;
  const names = inventory.map((host) => host.name).filter((host) => isPlayed(host, work));
  const access = await collectCredentials(inventory, new Set(names), {
    askPass: flags.askPass,
    askBecomePass: flags.askBecomePass,
  });
  const view = await viewsOf(flags);
  const counts = createRecapCounter();
  const keeper = flags.check ? undefined : createJournalRecorder(plays, work);
  const events: RunEvent[] = [];
  const say = createEmitter((event) => {
    counts.show(event);
    keeper?.show(event);
    if (flags.out !== undefined) events.push(event);
    view.show(event);
  });
  const began = performance.now();
  say({ type: 'run-start', playbook: work.playbook, check: flags.check, hosts: names });
  const fleet = createHostPool(
    access.hosts,
    fleetOptions(flags, access, say, () => stop.isRequested()),
  );
  const stop = handleInterrupts(fleet, (text) => say({ type: 'stopping', text }));
  try {
    const run = newRun({ flags, fleet, inventory: withoutLeavingHosts(inventory), say, stop, counts, keeper });
    tellResumed(work.resumed, say, counts);
    await (work.plan === undefined ? runPlays(run, plays) : applyPlan(run, plays, work.plan));
  } finally {
    stop.dispose();
    await fleet.close();
  }
  const trips = new Map(fleet.sessions().map((session) => [session.host, session.trips]));
  const recap = counts.recap(names, trips);
  const exitCode = codeOf(recap, flags, stop.isRequested());
  say({ type: 'run-end', recap, exitCode, ms: performance.now() - began });
  await view.close();
  conclude(work, exitCode, keeper, events);
  return exitCode;
}

const fleetOptions = (
  flags: Flags,
  { options }: HostCredentials<Host>,
  say: Emit,
  stopped: () => boolean,
): HostPoolOptions => ({
  check: flags.check,
  connection: options,
  onConnected: (host, ms) => say({ type: 'host-connected', host, ms }),
  onWaiting: (host, text) => say({ type: 'note', host, role: 'connection', text }),
  isStopRequested: stopped,
});

/** What a run leaves for the next one. @throws BadInput when the plan cannot be written */
function conclude(
  work: PreparedRun,
  exitCode: number,
  keeper: JournalRecorder | undefined,
  events: readonly RunEvent[],
): void {
  const { flags, playbook, selection, inventory } = work;
  const isWell = exitCode === 0 || exitCode === 5;
  const standings = keeper?.progress() ?? [];
  if (exitCode === 130) printToStderr(formatHostProgress(standings));
  const leftOut = [...new Set(standings.flatMap((each) => each.skipped))];
  if (keeper?.end() === true) printToStderr(formatResumeHint(flags, leftOut));
  if (flags.out === undefined) return;
  if (!isWell) {
    printToStderr(`no plan was written to ${flags.out}: not every host could be checked`);
    return;
  }
  const hosts = inventory.filter(({ name }) => isPlayed(name, work));
  writePlan(flags.out, { playbook, selection, hosts }, collectPlannedChanges(events));
}

/** What the run that is gone on with has done: a note a host, and counted as skipped. */
function tellResumed(resumed: ResumedRun | undefined, say: Emit, counts: RecapCounter): void {
  if (resumed === undefined) return;
  for (const { host, text } of buildResumeNotes(resumed)) say({ type: 'note', host, role: 'resume', text });
  for (const { host } of resumed.completedRoles) counts.skip(host, 1);
}

/** What is printed, and what goes to files. A question needs its line for itself, so `--step` takes the plain view. */
async function viewsOf(flags: Flags): Promise<View> {
  const files = await filesOf(flags);
  return combineViews([createView({ ...flags, plain: flags.plain || flags.step, stdout: process.stdout }), ...files]);
}

/** @throws BadInput when one of them cannot be written */
async function filesOf({ junit, report, log }: Flags): Promise<readonly View[]> {
  if (junit === undefined && report === undefined && log === undefined) return [];
  const {
    createHtmlView: htmlView,
    createJunitView: junitView,
    createLogView: logView,
  } = await import('../report/files.ts');
  return [
    ...(junit === undefined ? [] : [junitView(junit)]),
    ...(report === undefined ? [] : [htmlView(report)]),
    ...(log === undefined ? [] : [logView(log)]),
  ];
}

const isPlayed = (host: string, { plays }: PreparedRun): boolean =>
  plays.some((play) => play.hosts.some((each) => each.name === host));

interface Parts {
  readonly flags: Flags;
  readonly fleet: HostPool;
  readonly inventory: readonly HostView[];
  readonly say: Emit;
  readonly stop: InterruptHandler;
  readonly counts: RecapCounter;
  readonly keeper: JournalRecorder | undefined;
}

function newRun({ flags, fleet, inventory, say, stop, counts, keeper }: Parts): Run {
  const lost = new Set<string>();
  const ask = flags.step ? createStepPrompt({ input: process.stdin, output: process.stdout }) : undefined;
  return {
    ...(ask === undefined
      ? {}
      : {
          confirmRole: async (play, role) => {
            const consent = await ask(play, role);
            if (consent === 'quit') stop.request();
            if (consent === 'skip') keeper?.markSkipped(play, role);
            return consent;
          },
        }),
    check: flags.check,
    abandoned: stop.abandoned,
    forks: flags.forks,
    pool: fleet,
    inventory,
    failedHosts: lost,
    emit: say,
    probeCache: createProbeCache(),
    changed: new WeakSet(),
    throwIfInterrupted: () => {
      if (stop.isRequested()) throw interruptedByUser(flags);
    },
    fail: (host, play, error) => {
      lost.add(host);
      say({ type: 'host-failed', host, ...(play === undefined ? {} : { play }), error });
    },
    skip: (host, count) => counts.skip(host, count),
  };
}

function codeOf(recap: readonly Recap[], flags: Flags, wasInterrupted: boolean): number {
  if (wasInterrupted) return 130;
  if (recap.some((host) => host.unreachable)) return 4;
  if (recap.some((host) => host.failed > 0)) return 2;
  return flags.check && flags.exitCode && recap.some((host) => host.changed > 0) ? 5 : 0;
}
