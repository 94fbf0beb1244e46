import { openSync, readSync } from 'node:fs';

/** Event loop statistics. */
export interface LoopWatch {
  /** Iterations that were more than 50 ms late in wall time, which includes delays caused by other processes. */
  readonly late: number;
  /** Iterations that used more than 50 ms of this thread's CPU time. */
  readonly busy: number;
  /** CPU time of the longest iteration, in milliseconds. */
  readonly busiest: number;
  /** Total CPU time and wall time, in milliseconds. */
  readonly busyInAll: number;
  readonly wallInAll: number;
}

const everyMs = 5;
const longMs = 50;
// Kept open, because the cost of sampling is part of the measurement.
const schedstat = openSync('/proc/self/schedstat', 'r');
const line = Buffer.alloc(64);

/** Starts sampling. The returned function stops it and returns the statistics. */
export function watchLoop(): () => LoopWatch {
  const startedAt = { busy: threadMs(), wall: performance.now() };
  let last = startedAt;
  const long = { late: 0, busy: 0, busiest: 0 };
  const sample = (): void => {
    const now = { busy: threadMs(), wall: performance.now() };
    long.busiest = Math.max(long.busiest, now.busy - last.busy);
    if (now.busy - last.busy > longMs) long.busy += 1;
    if (now.wall - last.wall > longMs + everyMs) long.late += 1;
    last = now;
  };
  const timer = setInterval(sample, everyMs).unref();
  return () => {
    sample();
    clearInterval(timer);
    return { ...long, busyInAll: last.busy - startedAt.busy, wallInAll: last.wall - startedAt.wall };
  };
}

/**
 * Returns a function that reports the CPU time of the longest iteration so far, in milliseconds. Samples without waking
 * the event loop, because the timer of `watchLoop` would dominate the CPU time of a mostly idle process.
 */
export function watchTurns(): () => number {
  let [last, longest] = [threadMs(), 0];
  const sample = (): number => {
    const now = threadMs();
    [last, longest] = [now, Math.max(longest, now - last)];
    return longest;
  };
  const eachTurn = (): void => {
    sample();
    setImmediate(eachTurn).unref();
  };
  eachTurn();
  return sample;
}

/** Returns the CPU time of the main thread in milliseconds. See schedstat in proc(5). */
function threadMs(): number {
  const length = readSync(schedstat, line, 0, line.length, 0);
  return Number.parseInt(line.toString('latin1', 0, length), 10) / 1e6;
}
