// Runs one step for a batch of hosts, and reports its tasks as resources.

import type { KonvergeError } from '../../core/errors.ts';
import { runState } from '../../core/run.ts';
import { didYouMean } from '../../core/suggest.ts';
import { warn } from '../../core/warning.ts';
import type { Batch, BatchAction, Completion } from '../../engine/batch-step.ts';
import { historyOf, type RunState } from '../../engine/context.ts';
import type { AnyResource } from '../../resources/contract.ts';
import { parsePattern } from '../../select/patterns.ts';
import { type AnsibleEvent, listChanges, type TaskEvent } from './events.ts';
import { describeIgnoredFailures } from './failures.ts';
import { getWorkingDirectory } from './input.ts';
import { markFinished, markStarted, stepResource } from './notification.ts';
import { createProgress, findFailure, hasEndedEarly, type Outcome, recordTask } from './outcome.ts';
import { createWorkspace, runProgram } from './program.ts';
import { type RelayObserver, startRelay } from './relay.ts';
import type { Job, Target } from './targets.ts';

interface Definition {
  readonly target: Target;
  /** Set if the step has handlers. */
  readonly watched: AnyResource | undefined;
}

const checkNote = "this step has only Ansible's dry run, which skips the tasks that do not support check mode";

export function createAction({ target, watched }: Definition): BatchAction<Outcome> {
  return {
    hasOwnPlays: target.hasOwnPlays,
    validate: (validation) => target.validate(validation),
    ...(target.findUnknownTags && { findUnknownTags: target.findUnknownTags }),
    async run(batch) {
      const reporter = createReporter(batch, target);
      const outcome = await runAnsible(batch, target, reporter);
      reporter.finish(outcome);
      return outcome;
    },
    async join(run, host, role, { pool }) {
      if (run.check) run.emit({ type: 'note', host, role, text: checkNote });
      const notify = watched && (await watchChanges(run, host, watched));
      const finish = async (outcome: Outcome): Promise<Completion> => {
        const failure = reportErrors(run, { host, role }, outcome);
        // After a failure the marker stays, because the failed task may have changed the host.
        if (failure !== undefined) throw failure;
        // With `--check`, a later resource may depend on this change.
        if (outcome.changedHosts.has(host))
          historyOf(run.history, host, host).changes.push({ role, resource: stepResource(role), isRevocable: true });
        if (!run.check && outcome.changedHosts.has(host)) await (await pool.find(host))?.refreshFacts?.();
        await notify?.(outcome.changedHosts.has(host));
        return hasEndedEarly(outcome) ? 'stopped' : 'completed';
      };
      return { finish };
    },
  };
}

/** Marks the step as started on the host, and returns what notifies its handlers once it has succeeded. */
async function watchChanges(
  run: RunState,
  host: string,
  watched: AnyResource,
): Promise<(hasChanged: boolean) => Promise<void>> {
  const { session } = await run.pool.open(host);
  const wasInterrupted = await markStarted(session, watched, run.check);
  return async (hasChanged) => {
    const isChanged = wasInterrupted || hasChanged;
    if (isChanged) historyOf(run.history, host, host).changed.add(watched);
    if (!run.check) await markFinished(session, watched, isChanged);
  };
}

/** Reports the errors that Ansible has rescued, and returns the one that has failed the host. */
function reportErrors(
  run: RunState,
  place: { readonly host: string; readonly role: string },
  outcome: Outcome,
): KonvergeError | undefined {
  const failure = findFailure(outcome, place.host);
  for (const error of outcome.taskErrors.get(place.host) ?? [])
    if (error !== failure && error.code !== 'Interrupted') run.emit({ type: 'rescued', ...place, error });
  return failure;
}

interface Observer extends Pick<RelayObserver, 'onNote' | 'waitForHost'> {
  onEvent(event: AnsibleEvent): void;
}

export async function runAnsible(
  job: Job,
  target: Pick<Target, 'hasOwnPlays' | 'writeInput'>,
  observer: Observer,
): Promise<Outcome> {
  const { run, invocation, signal, members } = job;
  const { inventory } = invocation;
  inventory.source?.maskVaults?.();
  const progress = createProgress();
  const usedHosts = new Set(members.map(({ host }) => host.name));
  const onEvent = (event: AnsibleEvent): void => {
    if (event.type === 'batch') progress.batchHosts.clear();
    if (event.type === 'task') recordTask(progress, event);
    observer.onEvent(event);
  };
  const workspace = createWorkspace(inventory.source?.repository?.playbookFolder ?? inventory.folder);
  try {
    const input = target.writeInput(workspace, job);
    const relay = await startRelay(workspace.socket, job, {
      isPlaybook: target.hasOwnPlays,
      onCommand: (host) => usedHosts.add(host),
      onError: (error) => progress.relayErrors.push(error),
      onNote: (text) => observer.onNote(text),
      waitForHost: observer.waitForHost,
    });
    const running = runProgram(workspace, { ...input, cwd: getWorkingDirectory(inventory), signal, onEvent });
    return { ...(await running.finally(() => relay.close())), ...progress };
  } finally {
    workspace.remove();
    // A task with `changed_when: false` may have written too.
    if (!run.check) run.probeCache.recordWrite(...usedHosts);
  }
}

/** Prints a note on the whole step, below its first host. */
function note({ run, role, members }: Batch, text: string): void {
  run.emit({ type: 'note', host: members[0]?.host.name ?? '', role, text });
}

/** An empty group, and a host outside `--limit`, are ordinary reasons for a play without hosts. */
function reportUnknownHosts(pattern: string, names: readonly string[]): void {
  const known = [...names, 'localhost', '127.0.0.1'];
  for (const { op, name } of parsePattern(pattern)) {
    if (op === '!' || !/^[\w.-]+$/.test(name) || known.includes(name)) continue;
    const fix = didYouMean(name, names) ?? 'correct the name, or add an empty group';
    warn(
      `Ansible skipped the play for '${pattern}', because there is no group or host '${name}'; ${fix}`,
      'ansible-unknown-hosts',
    );
  }
}

const getVersionCheck = runState(() => ({ isDone: false }));

/** Lists, once per run, the values that ported roles get differently than the Ansible that runs the steps. */
function reportOtherVersion(batch: Batch, version: string): void {
  if (getVersionCheck().isDone) return;
  getVersionCheck().isDone = true;
  const { source, overrides } = batch.invocation.inventory;
  for (const text of source?.compareWithAnsible?.(version, overrides) ?? []) note(batch, text);
}

interface Reporter extends Observer {
  /** Ends the step on the hosts that only Ansible knows, such as localhost. The engine ends it on the others. */
  finish(outcome: Outcome): void;
}

function createReporter(batch: Batch, target: Target): Reporter {
  const { run, role } = batch;
  const play = batch.play.title;
  const members = new Set(batch.members.map(({ host }) => host.name));
  const otherHosts = new Map<string, number>();
  return {
    onEvent(event) {
      if (event.type === 'start') reportOtherVersion(batch, event.version);
      if (event.type === 'no-hosts') reportUnknownHosts(event.pattern, event.names);
      if (event.type === 'end') for (const text of target.finish(batch, event)) note(batch, text);
      if (event.type !== 'task') return;
      const { host } = event;
      if (!members.has(host) && !otherHosts.has(host)) {
        otherHosts.set(host, performance.now());
        run.emit({ type: 'role-start', host, play, role });
      }
      reportTask(batch, event);
    },
    onNote: (text) => note(batch, text),
    finish(outcome) {
      for (const [host, startedAt] of otherHosts) {
        const error = reportErrors(run, { host, role }, outcome)?.at({ host, role });
        if (error !== undefined) run.emit({ type: 'host-failed', host, play, error });
        else run.emit({ type: 'role-end', host, play, role, ms: performance.now() - startedAt, trips: 0 });
      }
    },
  };
}

function reportTask({ run, role }: Batch, event: TaskEvent): void {
  const { host, task, ms } = event;
  if (event.status === 'started') return run.emit({ type: 'output', host, role, what: 'ansible', line: task });
  for (const text of event.notes) run.emit({ type: 'note', host, role, text });
  const resource = { type: 'resource', host, role, kind: 'ansible', id: task, ms } as const;
  if (event.status !== 'ok') return run.emit({ ...resource, status: 'failed', changes: [] });
  for (const text of describeIgnoredFailures(event)) run.emit({ type: 'note', host, role, text });
  const action = event.role === undefined || event.role === role ? 'run task' : `run task of role ${event.role}`;
  const changed = run.check ? 'would-change' : 'changed';
  if (event.changed) run.pool.recordChange?.(host);
  run.emit({ ...resource, status: event.changed ? changed : 'ok', changes: listChanges(event, action) });
}
