// Runs a playbook for a program. See docs/extending/programs.md.

import { addAbortListener } from 'node:events';
import { join } from 'node:path';
import { maxTimeoutMs } from '../core/async.ts';
import { asKonvergeError } from '../core/errors.ts';
import { inNewRun } from '../core/run.ts';
import type { StopSource } from '../engine/interrupt.ts';
import { findDefiningFile, recordUse } from '../play/unused-playbooks.ts';
import { isChange, type Recap, type StoppedRun, type Undeclared, type View } from '../report/events.ts';
import { type PlaybookEvent, type RunError, toPlaybookEvent, toRunError } from '../report/json.ts';
import { type AnyPlaybook, asPlaybookWithFlags } from './custom-flags.ts';
import { execute } from './execute.ts';
import type { Frontend } from './frontend.ts';
import { type Hooks, noHooks } from './hooks.ts';
import { exitCodeOf, packageRoot } from './program.ts';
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
  /** What the playbook no longer declares, and is still on the hosts. Set if the project has an id. */
  readonly undeclared?: readonly Undeclared[];
  /** Why the run has ended early, and which hosts have work left. */
  readonly stopped?: StoppedRun;
  /** An error that belongs to no host, such as an invalid inventory or option. */
  readonly error?: RunError;
}

export async function run<G extends string, V>(
  source: AnyPlaybook<G, V>,
  { signal, graceSeconds = 10, onEvent, ...options }: RunOptions,
  hooks: Hooks = noHooks,
): Promise<RunResult> {
  recordUse();
  const listenerFailure = new AbortController();
  const events: PlaybookEvent[] = [];
  const view: View = {
    show(original) {
      const event = toPlaybookEvent(original);
      if (isPartOfResult(event)) events.push(event);
      try {
        onEvent?.(event);
      } catch (error) {
        listenerFailure.abort(error);
      }
    },
    close: () => Promise.resolve(),
  };
  const frontend: Frontend = {
    createView: () => view,
    print: () => undefined,
    stopSource: stopOnAbort([listenerFailure.signal, ...(signal === undefined ? [] : [signal])], graceSeconds),
    terminal: () => undefined,
  };
  const definition = asPlaybookWithFlags(source);
  // A playbook without a known file is treated like a built-in one: only its inventory is type-checked.
  const program = findDefiningFile(source) ?? join(packageRoot, 'dist/playbooks/site.js');
  const end = await inNewRun(async () => {
    try {
      const flags = toFlags(options, definition.specs);
      return { exitCode: await execute({ definition, flags, program, project: undefined, hooks, frontend }) };
    } catch (thrown) {
      const error = asKonvergeError(thrown);
      return { exitCode: exitCodeOf(error), error: toRunError(error) };
    }
  });
  listenerFailure.signal.throwIfAborted();
  return { ok: end.exitCode === 0, ...end, ...summarize(events) };
}

const isPartOfResult = (event: PlaybookEvent): boolean =>
  event.type === 'resource' ? isChange(event) : ['note', 'host-failed', 'run-end'].includes(event.type);

function summarize(events: readonly PlaybookEvent[]): Omit<RunResult, 'ok' | 'exitCode' | 'error'> {
  const { recap = [], stopped, undeclared } = events.findLast((event) => event.type === 'run-end') ?? {};
  return {
    recap,
    changes: events.filter((event) => event.type === 'resource'),
    failures: events.filter((event) => event.type === 'host-failed'),
    notes: events.filter((event) => event.type === 'note'),
    ...(undeclared && { undeclared }),
    ...(stopped && { stopped }),
  };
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
