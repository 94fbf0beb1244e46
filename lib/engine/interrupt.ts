import { setTimeout as sleep } from 'node:timers/promises';
import { interrupted, type KonvergeError } from '../core/errors.ts';
import { currentRun } from '../core/run.ts';
import type { HostPool } from './host-pool.ts';

/** Returns the error for a host that still had work when the run was interrupted. */
export const interruptedByUser = ({ check, plan }: { check: boolean; plan: string | undefined }): KonvergeError =>
  interrupted('interrupted by the user', { fix: suggestRestart(check, plan) });

function suggestRestart(check: boolean, plan: string | undefined): string {
  if (check) return 'run the command again; --check changed nothing';
  return plan === undefined
    ? 'run with --resume, or run the same command again'
    : 'create a new plan with --check --out FILE';
}

/** Stops a run. Each `text` tells the operator what happens next. */
export interface StopControl {
  readonly isRequested: () => boolean;
  /** Lets every host finish its current resource. Only the first call has an effect. */
  readonly request: (text?: string) => void;
  /** Kills the remote commands and their children, and abandons roles that wait for anything else. */
  readonly abort: (text: string) => void;
}

/** Passes on requests to stop, such as signals, until the returned function is called. */
export type StopSource = (control: StopControl) => () => void;

export interface InterruptHandler extends StopControl {
  /** Aborted when the run must stop waiting for running roles. */
  readonly abandoned: AbortSignal;
  readonly dispose: () => void;
}

/** How long roles may take to return after their remote commands have been stopped. */
const graceMs = 1000;

export function handleInterrupts(
  source: StopSource,
  pool: Pick<HostPool, 'sessions'>,
  notify: (text: string) => void,
  reason: KonvergeError = interrupted('interrupted by the user'),
): InterruptHandler {
  const { stop } = currentRun();
  const abandon = new AbortController();
  let isRequested = false;

  const control: StopControl = {
    isRequested: () => isRequested,
    request(text) {
      if (isRequested) return;
      isRequested = true;
      stop.abort(reason);
      if (text !== undefined) notify(text);
    },
    abort(text) {
      notify(text);
      // A session that cannot be interrupted is closed with the others when the run ends.
      void Promise.allSettled(pool.sessions().map((session) => session.interrupt()))
        .then(() => sleep(graceMs))
        .then(() =>
          abandon.abort(interrupted('interrupted by the user', { fix: 'run the same command again to continue' })),
        );
    },
  };

  return { ...control, abandoned: abandon.signal, dispose: source(control) };
}
