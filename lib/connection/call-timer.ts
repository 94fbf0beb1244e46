import { maxTimeoutMs } from '../core/async.ts';
import { type KonvergeError, timedOut } from '../core/errors.ts';

/** The time limit of one call of a session. */
export interface CallTimer {
  /** Replaces the limit, and forgets the output. It has no effect after `stop`. */
  start(baseTimeoutMs: number): void;
  /** Suspends the limit until the next `start`. */
  pause(): void;
  /** Returns the `performance.now()` at which the limit is reached. */
  deadline(): number;
  /** Keeps a line for the error. */
  addOutput(line: string): void;
  stop(): void;
}

const maxLines = 20;

export function createCallTimer(
  host: string,
  timeoutMultiplier: number,
  onTimeout: (error: KonvergeError) => void,
): CallTimer {
  const lines: string[] = [];
  let timer: NodeJS.Timeout | undefined;
  let deadline = 0;
  let isStopped = false;

  const toError = (timeoutMs: number): KonvergeError =>
    timedOut(`${host}: command timed out after ${timeoutMs / 1000} s`, {
      place: { host },
      fix: 'check what the command is waiting for; for a slow host, raise `timeoutMultiplier` in hosts.ts',
      ...(lines.length > 0 && { said: lines.join('\n') }),
    });

  return {
    start(baseTimeoutMs) {
      if (isStopped) return;
      const timeoutMs = Math.min(baseTimeoutMs * timeoutMultiplier, maxTimeoutMs);
      clearTimeout(timer);
      lines.length = 0;
      deadline = performance.now() + timeoutMs;
      timer = setTimeout(() => onTimeout(toError(timeoutMs)), timeoutMs);
    },
    pause: () => clearTimeout(timer),
    deadline: () => deadline,
    addOutput(line) {
      if (lines.push(line) > maxLines) lines.shift();
    },
    stop() {
      isStopped = true;
      clearTimeout(timer);
    },
  };
}
