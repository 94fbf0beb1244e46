import { setTimeout as sleep } from 'node:timers/promises';
import { interrupted, type KonvergeError } from '../core/errors.ts';
import type { HostPool } from './host-pool.ts';

interface Way {
  readonly check: boolean;
  readonly plan: string | undefined;
}

/** What each host is left with that was still to do something. */
export const interruptedByUser = ({ check, plan }: Way): KonvergeError =>
  interrupted('stopped on request', { fix: mendOf(check, plan) });

function mendOf(check: boolean, plan: string | undefined): string {
  if (check) return 'the same command begins again; --check has changed nothing';
  return plan === undefined ? '--resume goes on from here; so does the same command' : 'make a new plan';
}

export interface InterruptHandler {
  isRequested(): boolean;
  /** as a first Ctrl-C would */
  request(): void;
  /** Aborted when nothing that still goes on may be waited for any longer. */
  readonly abandoned: AbortSignal;
  /** Gives the signals back. */
  dispose(): void;
}

/** Milliseconds for roles to end, once what they waited for on a host has been stopped. */
const graceMs = 1000;

/**
 * First Ctrl-C: every host finishes the resource it is at, nothing new begins. Second: what runs on the hosts is
 * stopped, with its children, and a role that waits for something else is left alone. Third: the end, at once. A terminal
 * that is closed counts as the first. `tell` is told what happens and what one more would do.
 */
export function handleInterrupts(fleet: Pick<HostPool, 'sessions'>, tell: (text: string) => void): InterruptHandler {
  let count = 0;
  const abandon = new AbortController();
  const signal = (): void => {
    count += 1;
    if (count === 1) return tell('stopping: every host finishes what it is at; Ctrl-C again stops it there');
    if (count > 2) process.exit(130);
    tell('stopping what runs on the hosts; Ctrl-C again leaves it behind');
    // A session that cannot be interrupted is closed with the others when the run ends.
    void Promise.allSettled(fleet.sessions().map((session) => session.interrupt()))
      .then(() => sleep(graceMs))
      .then(() => abandon.abort(interrupted('stopped on request', { fix: 'the same command goes on from here' })));
  };
  const hangUp = (): void => {
    if (count === 0) signal();
  };
  process.on('SIGINT', signal).on('SIGTERM', signal).on('SIGHUP', hangUp);
  return {
    isRequested: () => count > 0,
    request: () => {
      count = Math.max(count, 1);
    },
    abandoned: abandon.signal,
    dispose: () => {
      process.off('SIGINT', signal).off('SIGTERM', signal).off('SIGHUP', hangUp);
    },
  };
}
