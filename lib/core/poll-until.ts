// The one way to wait on the controller.

import { setTimeout as sleep } from 'node:timers/promises';
import { abortable } from './async.ts';
import { currentRun, wholeRunState } from './run.ts';

interface PollOptions<T> {
  /** The name of the host whose `timeoutMultiplier` scales `seconds`. */
  readonly host: string;
  readonly isDone: (value: T) => boolean;
  readonly seconds: number;
  /** The seconds between two reads. Default: 1. */
  readonly every?: number;
  /** Says what is still missing, for the regular report of a slow host. */
  readonly describe?: (value: T) => string | undefined;
  /** Makes that report name the condition, for the host whose role waits. By default, it names the activity of `host`. */
  readonly report?: PollReport | undefined;
}

export interface PollReport {
  readonly host: string;
  /** A clause, such as `the workloads have recovered`. */
  readonly until: string;
}

interface PendingPoll {
  readonly until: string | undefined;
  /** The last result of `describe`. */
  readonly missing: string | undefined;
}

export const pendingByHost = wholeRunState((): Map<string, PendingPoll> => new Map());

/** Returns the time limit that applies on this host. Use it in the message of a timeout. */
export const secondsOn = (host: string, seconds: number): number =>
  seconds * (currentRun().hosts.find(({ name }) => name === host)?.timeoutMultiplier ?? 1);

/** @throws Interrupted if the run is asked to stop meanwhile */
export function pause(seconds: number): Promise<void> {
  const timer = new AbortController();
  const elapsed = sleep(seconds * 1000, undefined, { signal: timer.signal }).catch(() => undefined);
  return abortable(elapsed, currentRun().stop.signal).finally(() => timer.abort());
}

/**
 * Repeats `read` until `isDone` or the time limit, and returns the last value in either case.
 * @throws Interrupted if the run is asked to stop meanwhile
 */
export async function pollUntil<T>(
  read: () => Promise<T>,
  { host, isDone, seconds, every = 1, describe, report }: PollOptions<T>,
): Promise<T> {
  const end = performance.now() + secondsOn(host, seconds) * 1000;
  const waitingHost = report?.host ?? host;
  try {
    for (;;) {
      const value = await read();
      if (isDone(value) || performance.now() >= end) return value;
      pendingByHost().set(waitingHost, { until: report?.until, missing: describe?.(value) });
      await pause(Math.max(0, Math.min(every, (end - performance.now()) / 1000)));
    }
  } finally {
    pendingByHost().delete(waitingHost);
  }
}
