import { abortable } from '../core/async.ts';
import { omitUndefined } from '../core/objects.ts';
import { currentRun } from '../core/run.ts';
import type { Invocation } from '../engine/batch-step.ts';
import { createEmitter, type Emit } from '../engine/emit.ts';
import { failForPostponedFaults } from '../engine/final-checks.ts';
import { createHostPool, type HostPool, type SharedHostPool } from '../engine/host-pool.ts';
import { handleInterrupts, type InterruptHandler, interruptedByUser } from '../engine/interrupt.ts';
import { createProbeCache, timeoutNote } from '../engine/prefetch/probe-cache.ts';
import type { PreparedPlay } from '../engine/prepare.ts';
import { createRecapCounter, type RecapCounter } from '../engine/recap.ts';
import { createWorkTracker, type WorkTracker } from '../engine/remaining-work.ts';
import { createGuardReader, runGuard, withSkipHint } from '../engine/run-guard.ts';
import { runPlays, type ScheduledRun, skipPlays } from '../engine/schedule.ts';
import type { ListSkippedSteps } from '../engine/skipped-roles.ts';
import { createWaitReporter, type WaitReporter } from '../engine/waiting.ts';
import { type LoadedInventory, withoutLeavingHosts } from '../inventory/index.ts';
import type { Host } from '../inventory/types.ts';
import { type DecidedVars, withDecidedVars } from '../play/decided-vars.ts';
import type { Guard, GuardContext } from '../play/guard.ts';
import { driftNoteIds, failsDriftCheck } from '../report/drift.ts';
import type { Recap, RunEvent, Stop, Undeclared } from '../report/events.ts';
import { formatHostList } from '../report/host-names.ts';
import { combineViews, printToStderr, type View } from '../report/index.ts';
import { quote } from '../script/sh.ts';
import { applyPlan } from '../state/apply-plan.ts';
import { createJournalRecorder, formatHostProgress, type JournalRecorder } from '../state/journal-recorder.ts';
import { collectPlannedChanges, type Plan, writePlan } from '../state/plan-file.ts';
import { buildResumeNotes, type ResumedRun } from '../state/resume.ts';
import type { SelectionFlags } from '../state/selection.ts';
import { collectCredentials, type HostCredentials, type Prompter } from './credentials.ts';
import type { Flags } from './flags.ts';
import { emitProjectNotes, type Frontend } from './frontend.ts';
import type { Hooks } from './hooks.ts';
import { readVarsArguments } from './inventory.ts';
import { createOperatorPrompt, createStepPrompt } from './prompts.ts';
import { createRetryAdvisor, type RetryAdvisor } from './retry.ts';
import { openPlaybookRecords, type PlaybookRecords } from './undeclared.ts';

/** A playbook whose plays are selected and validated. No host has been contacted yet. */
export interface PreparedRun {
  readonly playbook: string;
  /** The playbook's file. */
  readonly program: string;
  readonly flags: Flags;
  readonly selection: SelectionFlags;
  readonly inventory: readonly Host[];
  readonly loaded: LoadedInventory;
  readonly inventoryFile: string;
  /** From `fingerprintCode`. */
  readonly code: string;
  readonly readsHostVars?: boolean;
  readonly plays: readonly PreparedPlay[];
  /** Undefined if the plays are the whole playbook. */
  readonly listSkippedSteps: ListSkippedSteps | undefined;
  readonly guard?: Guard<unknown> | undefined;
  /** Returns the run for the values that the guard has observed, or undefined if it had assumed them. @throws BadInput */
  readonly rebuild?: (observed: DecidedVars<unknown>) => Promise<PreparedRun | undefined>;
  /** Whether the operator has to confirm a run, as for `reset`. */
  readonly needsConsent?: boolean;
  /** Set with `--plan`. */
  readonly plan?: Plan | undefined;
  /** Set with `--resume`. */
  readonly resumed?: ResumedRun | undefined;
  readonly prompter?: Prompter;
  readonly hooks: Hooks;
  readonly frontend: Frontend;
}

/** Returns the names of the hosts that the plays run on. */
export const listTargets = (prepared: PreparedRun): readonly string[] =>
  prepared.inventory.map((host) => host.name).filter((host) => isTargeted(host, prepared));

/** Runs the plays, reports their progress and returns the exit code. */
export async function runPlaybook(prepared: PreparedRun): Promise<number> {
  const { flags, inventory } = prepared;
  currentRun().playbook = prepared.playbook;
  const names = listTargets(prepared);
  const credentials = await collectCredentials(inventory, new Set(names), flags, prepared.prompter);

  // The plays are final only once the guard has observed the hosts.
  let progress: Progress | undefined;
  const view = combineViews([...(await createFileViews(flags)), prepared.frontend.createView()]);
  const counts = createRecapCounter();
  const events: RunEvent[] = [];
  const emit = createEmitter((event) => {
    for (const observer of [counts, progress?.journal, progress?.work, progress?.retry, waits]) observer?.show(event);
    if (flags.out !== undefined || failsDriftCheck(event)) events.push(event);
    view.show(event);
  }, listDriftNoteIds(prepared));
  const waits: WaitReporter = createWaitReporter(emit);

  const startedAt = performance.now();
  emit({ type: 'run-start', playbook: prepared.playbook, check: flags.check, hosts: names });
  const stopNotes = emitProjectNotes(emit);
  const records = openPlaybookRecords(prepared, emit);
  const { pool, interrupts } = openPool(prepared, credentials, emit, records);

  const reader = openGuardReader(prepared, credentials, { pool, interrupts, waits });

  let refused: readonly string[] = [];
  let stop: Stop | undefined;
  let undeclared: readonly Undeclared[] = [];
  try {
    const { loaded, selection } = prepared;
    const [vars, ask] = [await readVarsArguments(flags.vars), createOperatorPrompt(view, interrupts)];
    const invocation = { inventory: loaded, diff: flags.diff, selection, vars, pool, ask };
    const { final, hosts } = await observeVars(prepared, reader);
    progress = trackProgress(final);
    const run = createRun(final, { invocation, emit, interrupts, counts, journal: progress.journal, waits });
    reportResumedRun(final.resumed, emit, counts);
    refused = final.guard === undefined ? [] : await runGuard(run, final.guard, { hosts, read: reader.read });
    await reader.close();
    stop = await runUnlessRefused({ ...run, declarations: records?.tracker }, final, refused);
    failForPostponedFaults(run, names);
    undeclared = (await records?.finish(run, pool, counts, stop !== undefined)) ?? [];
  } finally {
    interrupts.dispose();
    await Promise.all([reader.close(), pool.close()]);
    stopNotes();
    waits.stop();
  }

  const { work, retry, journal } = progress;
  const recap = counts.recap([...new Set([...names, ...refused])], countRoundTrips(pool));
  if (interrupts.isRequested()) stop = { cause: 'interrupt', reason: 'it was interrupted' };
  const stopped = stop && work.describe(stop);
  const exitCode = computeExitCode(recap, { undeclared, events }, flags, interrupts.isRequested());
  const remaining = omitUndefined({ stopped, retry: exitCode === 130 ? undefined : retry.limit(stopped) });
  const ms = performance.now() - startedAt;

  emit({ type: 'run-end', recap, ...remaining, ...(records && { undeclared }), exitCode, ms });
  await view.close();

  const hasPlayStarted = stop?.cause !== 'guard' && stop?.cause !== 'plan';
  // Resuming a refused run would only repeat the refusal.
  finishRun(prepared, { exitCode, journal, events, suggestsResume: refused.length === 0, hasPlayStarted });
  return exitCode;
}

/** Returns the run and the hosts with the vars that the guard has decided from what the hosts have. */
async function observeVars(
  prepared: PreparedRun,
  context: GuardContext<unknown>,
): Promise<{ readonly final: PreparedRun; readonly hosts: GuardContext<unknown>['hosts'] }> {
  const decided = await prepared.guard?.defaults?.observe(context);
  if (decided === undefined) return { final: prepared, hosts: context.hosts };
  const final = { ...prepared, ...(await prepared.rebuild?.(decided)) };
  return { final, hosts: withDecidedVars(context.hosts, decided) };
}

/** What follows the events of a run through its plays. */
interface Progress {
  readonly work: WorkTracker;
  readonly retry: RetryAdvisor;
  readonly journal: JournalRecorder | undefined;
}

function trackProgress(prepared: PreparedRun): Progress {
  const work = createWorkTracker(prepared.plays);
  const journal = prepared.flags.check ? undefined : createJournalRecorder(prepared.plays, prepared);
  return { work, retry: createRetryAdvisor(prepared, work), journal };
}

/** Creates the run's connections, and the handler that interrupts them. */
function openPool(
  prepared: PreparedRun,
  credentials: HostCredentials<Host>,
  emit: Emit,
  records: PlaybookRecords | undefined,
): { readonly pool: SharedHostPool; readonly interrupts: InterruptHandler } {
  const { flags } = prepared;
  const pool = createHostPool(credentials.hosts, {
    firstProbe: records?.firstProbe,
    check: flags.check,
    connection: credentials.options,
    needsSupportedSystem: prepared.hooks.needsSupportedSystem,
    onConnected: (host, ms) => emit({ type: 'host-connected', host, ms }),
    onWaiting: (host, text) => emit({ type: 'note', host, role: 'connection', text }),
    isStopRequested: (): boolean => interrupts.isRequested(),
  });
  const interrupts = handleInterrupts(
    prepared.frontend.stopSource,
    pool,
    (text) => emit({ type: 'stopping', text }),
    interruptedByUser(flags),
  );
  return { pool, interrupts };
}

function countRoundTrips(pool: HostPool): ReadonlyMap<string, number> {
  const roundTrips = new Map<string, number>();
  for (const { host, trips } of pool.sessions()) roundTrips.set(host, trips + (roundTrips.get(host) ?? 0));
  return roundTrips;
}

async function runUnlessRefused(
  run: ScheduledRun,
  { plays, plan }: PreparedRun,
  refused: readonly string[],
): Promise<Stop | undefined> {
  if (refused.length === 0) return plan === undefined ? runPlays(run, plays) : applyPlan(run, plays, plan);
  skipPlays(run, plays);
  return { cause: 'guard', reason: `the playbook has refused ${formatHostList(refused)}, so no host was changed` };
}

/** Opens the hosts for the playbook's guard. It does not lock those that no play runs on, so other runs can use them. */
function openGuardReader(
  prepared: PreparedRun,
  { hosts, options }: HostCredentials<Host>,
  { pool, interrupts, waits }: Pick<RunDependencies, 'interrupts' | 'waits'> & { readonly pool: HostPool },
): GuardContext<unknown> & { close(): Promise<void> } {
  const targets = new Set(listTargets(prepared));
  const { needsSupportedSystem } = prepared.hooks;
  const others = createHostPool(hosts, { check: true, connection: options, needsSupportedSystem });
  const open: HostPool['open'] = (host) =>
    abortable((targets.has(host) ? pool : others).open(host), interrupts.abandoned);
  const end = prepared.guard && waits.start({ host: '', what: "the playbook's check of all hosts" });
  let closed: Promise<void> | undefined;
  const close = (): Promise<void> => {
    if (closed === undefined) end?.();
    closed ??= others.close();
    return closed;
  };
  return { hosts, read: createGuardReader(open, waits.start), close };
}

interface RunEnd {
  readonly exitCode: number;
  readonly journal: JournalRecorder | undefined;
  readonly events: readonly RunEvent[];
  readonly suggestsResume: boolean;
  readonly hasPlayStarted: boolean;
}

/** Closes the journal, prints how to resume and writes the `--out` plan. @throws BadInput if the plan cannot be written */
function finishRun(prepared: PreparedRun, { exitCode, journal, events, suggestsResume, hasPlayStarted }: RunEnd): void {
  const { flags, playbook, selection, inventory } = prepared;
  const progress = journal?.progress() ?? [];
  if (exitCode === 130) printToStderr(formatHostProgress(progress));
  const skippedRoles = [...new Set(progress.flatMap((host) => host.skipped))];
  if (journal?.end() === true && suggestsResume) printToStderr(formatResumeHint(flags, skippedRoles));
  // An interruption and a refused plan give this advice as their fix.
  if (flags.plan !== undefined && hasPlayStarted && exitCode !== 0 && exitCode !== 130)
    printToStderr('to continue: create a new plan with --check --out FILE');
  if (flags.out === undefined) return;
  const succeeded = exitCode === 0 || exitCode === 5;
  if (!succeeded) {
    printToStderr(`no plan was written to ${flags.out}: not every host could be checked`);
    return;
  }
  const hosts = inventory.filter(({ name }) => isTargeted(name, prepared));
  const { givenVars } = prepared.loaded;
  writePlan(flags.out, { playbook, selection, hosts, givenVars }, collectPlannedChanges(events));
}

/** Formats the flags that resume an unfinished run, including those that must be repeated. */
function formatResumeHint(flags: Flags, skippedRoles: readonly string[]): string {
  const { inventory, vars, askPass, askBecomePass, step, custom } = flags;
  const resume = [
    '--resume',
    ...(inventory === undefined ? [] : [`-i ${quote(inventory)}`]),
    ...(askPass ? ['-k'] : []),
    ...(askBecomePass ? ['-K'] : []),
  ].join(' ');
  const repeated = [...(vars.length === 0 ? [] : ['-e']), ...Object.keys(custom).map((name) => `--${name}`)];
  const suffix = repeated.length === 0 ? '' : `, with the same ${repeated.join(' and ')}`;
  return [
    `to resume: ${resume}${suffix}`,
    ...(step ? [`  to resume with prompts: ${resume} --step${suffix}`] : []),
    ...(skippedRoles.length > 0 ? [`  both start with the roles you skipped: ${skippedRoles.join(', ')}`] : []),
    '',
  ].join('\n');
}

/** Reports the roles that the interrupted run completed: one note per host, and each role counted as skipped. */
function reportResumedRun(resumed: ResumedRun | undefined, emit: Emit, counts: RecapCounter): void {
  if (resumed === undefined) return;
  for (const { host, text } of buildResumeNotes(resumed)) emit({ type: 'note', host, role: 'resume', text });
  for (const { host } of resumed.completedRoles) counts.skip(host, 1);
}

/** @throws BadInput if a file cannot be written */
export async function createFileViews({ junit, report, log, exitCode }: Flags): Promise<readonly View[]> {
  if (junit === undefined && report === undefined && log === undefined) return [];
  const { createHtmlView, createJunitView, createLogView } = await import('../report/files.ts');
  return [
    ...(junit === undefined ? [] : [createJunitView(junit, exitCode)]),
    ...(report === undefined ? [] : [createHtmlView(report)]),
    ...(log === undefined ? [] : [createLogView(log)]),
  ];
}

const isTargeted = (host: string, { plays }: PreparedRun): boolean =>
  plays.some((play) => play.hosts.some(({ name }) => name === host));

interface RunDependencies {
  readonly invocation: Invocation;
  readonly emit: Emit;
  readonly interrupts: InterruptHandler;
  readonly waits: WaitReporter;
  readonly counts: RecapCounter;
  readonly journal: JournalRecorder | undefined;
}

function createRun(prepared: PreparedRun, dependencies: RunDependencies): ScheduledRun {
  const { flags, inventory, hooks, guard, listSkippedSteps } = prepared;
  const { invocation, emit, interrupts, counts, journal, waits } = dependencies;
  const { signal } = currentRun().stop;
  const failedHosts = new Set<string>();
  const prompt = flags.step ? createStepPrompt({ input: process.stdin, output: process.stdout }) : undefined;

  return {
    ...(prompt && {
      async confirmRole(play, role) {
        const answer = await prompt(play, role);
        if (answer === 'quit') interrupts.request();
        if (answer === 'skip') journal?.markSkipped(play, role);
        return answer;
      },
    }),
    check: flags.check,
    abandoned: interrupts.abandoned,
    forks: flags.forks,
    listSkippedSteps,
    suggestProgramFix: hooks.suggestProgramFix,
    invocation,
    pool: invocation.pool,
    inventory: withoutLeavingHosts(inventory),
    failedHosts,
    emit,
    startActivity: waits.start,
    probeCache: createProbeCache((host) => {
      if (flags.verbose) emit({ type: 'note', host, role: 'probes', ...timeoutNote });
    }),
    history: new Map(),
    throwIfInterrupted: () => signal.throwIfAborted(),
    fail: (host, play, cause) => {
      const view = inventory.find(({ name }) => name === host);
      const error = withSkipHint(cause, view, guard);
      failedHosts.add(host);
      emit({ type: 'host-failed', host, ...(play === undefined ? {} : { play }), error });
    },
    skip: (host, count) => counts.skip(host, count),
  };
}

const listDriftNoteIds = ({ hooks }: PreparedRun): readonly string[] => [
  ...driftNoteIds,
  ...(hooks.driftNoteIds ?? []),
];

function computeExitCode(
  recap: readonly Recap[],
  { undeclared, events }: { readonly undeclared: readonly Undeclared[]; readonly events: readonly RunEvent[] },
  flags: Flags,
  wasInterrupted: boolean,
): number {
  if (wasInterrupted) return 130;
  if (recap.some((host) => host.unreachable)) return 4;
  if (recap.some((host) => host.failed > 0)) return 2;
  const hasDrift = undeclared.length > 0 || events.some(failsDriftCheck);
  return flags.check && flags.exitCode && hasDrift ? 5 : 0;
}
