// Runs one step for a batch of hosts, and reports its tasks as resources.

import { commandFailed, type KonvergeError } from '../../core/errors.ts';
import { getOrAdd } from '../../core/objects.ts';
import type { Batch, BatchAction } from '../../engine/batch-step.ts';
import { historyOf } from '../../engine/context.ts';
import type { AnyResource } from '../../resources/contract.ts';
import { listChanges, type TaskEvent, toTaskError } from './events.ts';
import { type BuildPlay, writeInput } from './input.ts';
import { markFinished, markStarted } from './notification.ts';
import { createWorkspace, type ProgramResult, runProgram } from './program.ts';
import { startRelay } from './relay.ts';

interface Definition {
  readonly buildPlay: BuildPlay;
  /** Set if the step has handlers. */
  readonly watched: AnyResource | undefined;
}

interface Outcome extends ProgramResult {
  readonly changedHosts: ReadonlySet<string>;
  readonly taskErrors: ReadonlyMap<string, readonly KonvergeError[]>;
}

const checkNote = "this step has only Ansible's dry run, which skips the tasks that do not support check mode";

export function createAction({ buildPlay, watched }: Definition): BatchAction<Outcome> {
  return {
    run: (batch) => runAnsible(batch, buildPlay),
    async join(run, connected, role) {
      const { session } = connected;
      const host = connected.host.name;
      if (run.check) run.emit({ type: 'note', host, role, text: checkNote });
      const wasInterrupted = watched !== undefined && (await markStarted(session, watched, run.check));
      const finish = async (outcome: Outcome): Promise<void> => {
        const errors = outcome.taskErrors.get(host) ?? [];
        const failure = findFailure(outcome, host);
        for (const error of errors) if (error !== failure) run.emit({ type: 'rescued', host, role, error });
        // After a failure the marker stays, because the failed task may have changed the host.
        if (failure !== undefined) throw failure;
        if (!run.check && outcome.changedHosts.has(host)) await connected.refreshFacts?.();
        if (watched === undefined) return;
        const isChanged = wasInterrupted || outcome.changedHosts.has(host);
        if (isChanged) historyOf(run.history, host, host).changed.add(watched);
        if (!run.check) await markFinished(session, watched, isChanged);
      };
      return { finish };
    },
  };
}

function findFailure({ failedHosts, taskErrors, stderr }: Outcome, host: string): KonvergeError | undefined {
  if (failedHosts === undefined) return commandFailed('ansible-playbook failed', { said: stderr.trim() });
  if (!failedHosts.includes(host)) return undefined;
  return (
    taskErrors.get(host)?.at(-1) ??
    commandFailed('Ansible stopped this host after a failure on another one', { fix: 'correct that failure' })
  );
}

async function runAnsible(batch: Batch, buildPlay: BuildPlay): Promise<Outcome> {
  const { run, invocation, signal } = batch;
  const { folder, source } = invocation.inventory;
  const cwd = source?.repository?.folder ?? folder;
  source?.maskVaults?.();
  const changedHosts = new Set<string>();
  const taskErrors = new Map<string, KonvergeError[]>();
  const onEvent = (event: TaskEvent): void => {
    if (event.changed) changedHosts.add(event.host);
    if (event.status === 'failed' || event.status === 'unreachable')
      getOrAdd(taskErrors, event.host, () => []).push(toTaskError(event));
    report(batch, event);
  };
  const workspace = createWorkspace(source?.repository?.playbookFolder ?? folder);
  const usedHosts = new Set(batch.members.map(({ host }) => host.name));
  try {
    const input = writeInput(workspace, batch, buildPlay);
    const relay = await startRelay(workspace.socket, async (host) => {
      usedHosts.add(host);
      return (await run.pool.open(host)).session;
    });
    const running = runProgram(workspace, { ...input, cwd, signal, onEvent });
    return { ...(await running.finally(() => relay.close())), changedHosts, taskErrors };
  } finally {
    workspace.remove();
    // A task with `changed_when: false` may have written too.
    if (!run.check) run.probeCache.recordWrite(...usedHosts);
  }
}

function report({ run, role }: Batch, event: TaskEvent): void {
  const { host, task, ms } = event;
  if (event.status === 'started') return run.emit({ type: 'output', host, role, what: 'ansible', line: task });
  for (const text of event.notes) run.emit({ type: 'note', host, role, text });
  const resource = { type: 'resource', host, role, kind: 'ansible', id: task, ms } as const;
  if (event.status !== 'ok') return run.emit({ ...resource, status: 'failed', changes: [] });
  const changed = run.check ? 'would-change' : 'changed';
  run.emit({ ...resource, status: event.changed ? changed : 'ok', changes: listChanges(event) });
}
