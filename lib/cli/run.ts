// Runs a playbook for a program. See docs/extending/programs.md.

import { addAbortListener, once } from 'node:events';
import { join } from 'node:path';
import { maxTimeoutMs } from '../core/async.ts';
import { asKonvergeError } from '../core/errors.ts';
import { addFaults, listCollectedFaults } from '../core/faults.ts';
import { currentRun, inNewRun, ownsProcess } from '../core/run.ts';
import { interruptedByUser, type StopSource } from '../engine/interrupt.ts';
import { findDefiningFile, recordUse } from '../play/unused-playbooks.ts';
import {
  eventSchemaVersion,
  isChange,
  type Recap,
  type StoppedRun,
  type Undeclared,
  type View,
} from '../report/events.ts';
import { printToStderr } from '../report/index.ts';
import { type PlaybookEvent, type RunError, toPlaybookEvent, toRunError } from '../report/json.ts';
import { type AnyPlaybook, asPlaybookWithFlags } from './custom-flags.ts';
import { execute } from './execute.ts';
import type { Frontend } from './frontend.ts';
import { type Hooks, noHooks } from './hooks.ts';
import { exitCodeOf, packageRoot } from './program.ts';
import { createListener } from './run-listener.ts';
import { type RunOptions, toFlags } from './run-options.ts';

/** Plain data, in which secrets are masked. */
export interface RunResult {
  /** Whether `exitCode` is 0. */
  readonly ok: boolean;
  /** The code with which the CLI would exit. */
  readonly exitCode: number;
  /** The counts of each host. For an upgrade in several steps, those of the last step that ran. */
  readonly recap: readonly Recap[];
  /** The resources that have changed, or would change with `check`. */
  readonly changes: readonly Extract<PlaybookEvent, { type: 'resource' }>[];
  readonly failures: readonly Extract<PlaybookEvent, { type: 'host-failed' }>[];
  readonly notes: readonly Extract<PlaybookEvent, { type: 'note' }>[];
  /** What the playbook no longer declares, and is still on the hosts. Set once the plays have started. */
  readonly undeclared?: readonly Undeclared[];
  /** Why the run has ended early, and which hosts have work left. */
  readonly stopped?: StoppedRun;
  /** The texts of the `message` events, if there are any. */
  readonly messages?: readonly string[];
  /** An error that belongs to no host, such as an invalid inventory or option. */
  readonly error?: RunError;
}

export async function run<G extends string, V>(
  source: AnyPlaybook<G, V>,
  { signal, graceSeconds = 10, onEvent, ...options }: RunOptions,
  hooks: Hooks = noHooks,
): Promise<RunResult> {
  recordUse();
  const startedAt = performance.now();
  const listener = createListener(onEvent);
  const events: PlaybookEvent[] = [];
  const emit = (event: PlaybookEvent): void => {
    if (isPartOfResult(event)) events.push(event);
    listener.send(event);
  };
  const view: View = { show: (event) => emit(toPlaybookEvent(event)), close: () => Promise.resolve() };
  const stopSource = stopOnAbort([listener.failure, ...(signal === undefined ? [] : [signal])], graceSeconds);
  const frontend: Frontend = {
    createView: () => view,
    print: printToStderr,
    stopSource,
    terminal: () => undefined,
  };
  const definition = asPlaybookWithFlags(source);
  // A playbook without a known file is treated like a built-in one: only its inventory is type-checked.
  const program = findDefiningFile(source) ?? join(packageRoot, 'dist/playbooks/site.js');
  const earlier = ownsProcess() ? listCollectedFaults() : [];
  const end = await inNewRun(async () => {
    addFaults(earlier);
    const state = currentRun();
    state.onMessage = (text) =>
      emit({ v: eventSchemaVersion, type: 'message', text, at: Math.round(performance.now() - startedAt) });
    // An upgrade connects to hosts before its plays listen to `stopSource`.
    const reason = interruptedByUser({ check: options.check === true, plan: options.plan });
    const earlyStop = signal && addAbortListener(signal, () => state.stop.abort(reason));
    try {
      const flags = toFlags(options, definition.specs);
      return { exitCode: await execute({ definition, flags, program, project: undefined, hooks, frontend }) };
    } catch (thrown) {
      const error = asKonvergeError(thrown);
      return { exitCode: exitCodeOf(error), error: toRunError(error) };
    } finally {
      earlyStop?.[Symbol.dispose]();
    }
  });
  await waitUnlessStopped(listener.end(), stopSource);
  listener.failure.throwIfAborted();
  return { ok: end.exitCode === 0, ...end, ...summarize(events) };
}

const isPartOfResult = (event: PlaybookEvent): boolean =>
  event.type === 'resource' ? isChange(event) : ['note', 'message', 'host-failed', 'run-end'].includes(event.type);

function summarize(events: readonly PlaybookEvent[]): Omit<RunResult, 'ok' | 'exitCode' | 'error'> {
  const { recap = [], stopped, undeclared } = events.findLast((event) => event.type === 'run-end') ?? {};
  const messages = events.flatMap((event) => (event.type === 'message' ? event.text : []));
  return {
    recap,
    changes: events.filter((event) => event.type === 'resource'),
    failures: events.filter((event) => event.type === 'host-failed'),
    notes: events.filter((event) => event.type === 'note'),
    ...(undeclared && { undeclared }),
    ...(stopped && { stopped }),
    ...(messages.length > 0 && { messages }),
  };
}

/** After a stop, it waits only for the grace period. */
async function waitUnlessStopped(work: Promise<void>, source: StopSource): Promise<void> {
  const grace = new AbortController();
  const dispose = source({ isRequested: () => false, request: () => undefined, abort: () => grace.abort() });
  await Promise.race([work, once(grace.signal, 'abort')]);
  dispose();
}

const stopOnAbort =
  (signals: readonly AbortSignal[], graceSeconds: number): StopSource =>
  ({ request, abort }) => {
    let timer: NodeJS.Timeout | undefined;
    const stop = (): void => {
      request('stopping after the current resource on each host');
      timer ??= setTimeout(abort, Math.min(graceSeconds * 1000, maxTimeoutMs), 'aborting the running commands');
    };
    const listeners = signals.map((signal) => addAbortListener(signal, stop));
    return () => {
      clearTimeout(timer);
      for (const listener of listeners) listener[Symbol.dispose]();
    };
  };
