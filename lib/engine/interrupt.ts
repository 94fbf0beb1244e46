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

export interface InterruptHandler {
  isRequested(): boolean;
  /** Requests a stop, like the first Ctrl-C. */
  request(): void;
  /** Aborted when the run must stop waiting for running roles. */
  readonly abandoned: AbortSignal;
  /** Removes the signal handlers. */
  dispose(): void;
}

/** How long roles may take to return after their remote commands have been stopped. */
const graceMs = 1000;

/**
 * Handles Ctrl-C in three stages. The first lets every host finish its current resource. The second kills the remote
 * commands and their children, and abandons roles that wait for anything else. The third exits immediately. A closed
 * terminal counts as the first. `notify` receives a message for each stage.
 */
export function handleInterrupts(
  pool: Pick<HostPool, 'sessions'>,
  notify: (text: string) => void,
  reason: KonvergeError = interrupted('interrupted by the user'),
): InterruptHandler {
  const { stop } = currentRun();
  let count = 0;
  const abandon = new AbortController();
  const onSignal = (): void => {
    count += 1;
    stop.abort(reason);
    if (count === 1)
      return notify(
        'stopping after the current resource on each host; press Ctrl-C again to abort the running commands',
      );
    if (count > 2) process.exit(130);
    notify('aborting the running commands; press Ctrl-C again to exit without waiting for them');
    // A session that cannot be interrupted is closed with the others when the run ends.
    void Promise.allSettled(pool.sessions().map((session) => session.interrupt()))
      .then(() => sleep(graceMs))
      .then(() =>
        abandon.abort(interrupted('interrupted by the user', { fix: 'run the same command again to continue' })),
      );
  };
  const onHangUp = (): void => {
    if (count === 0) onSignal();
  };
  process.on('SIGINT', onSignal).on('SIGTERM', onSignal).on('SIGHUP', onHangUp);
  return {
    isRequested: () => count > 0,
    request: () => {
      count = Math.max(count, 1);
      stop.abort(reason);
    },
    abandoned: abandon.signal,
    dispose: () => {
      process.off('SIGINT', onSignal).off('SIGTERM', onSignal).off('SIGHUP', onHangUp);
    },
  };
}
