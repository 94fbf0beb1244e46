import { openSync, readSync } from 'node:fs';

/** What held the event loop up. */
export interface LoopWatch {
  /** turns that came more than 50 ms late by the clock; other programs on the machine count too */
  readonly late: number;
  /** turns that took more than 50 ms of processor time of the thread itself: what it did, whoever else wanted the processor */
  readonly busy: number;
  /** the longest of these, milliseconds */
  readonly busiest: number;
  /** the processor time of the whole watch, and its wall time */
  readonly busyInAll: number;
  readonly wallInAll: number;
}

const everyMs = 5;
const longMs = 50;
// It stays open: what the watch costs counts as the program's.
const schedstat = openSync('/proc/self/schedstat', 'r');
const line = Buffer.alloc(64);

/** Begins to watch; the answer ends it. */
export function watchLoop(): () => LoopWatch {
  const began = { busy: threadMs(), wall: performance.now() };
  let last = began;
  const long = { late: 0, busy: 0, busiest: 0 };
  const look = (): void => {
    const now = { busy: threadMs(), wall: performance.now() };
    long.busiest = Math.max(long.busiest, now.busy - last.busy);
    if (now.busy - last.busy > longMs) long.busy += 1;
    if (now.wall - last.wall > longMs + everyMs) long.late += 1;
    last = now;
  };
  const timer = setInterval(look, everyMs).unref();
  return () => {
    look();
    clearInterval(timer);
    return { ...long, busyInAll: last.busy - began.busy, wallInAll: last.wall - began.wall };
  };
}

/**
 * Begins to watch; the answer is the longest turn so far, in milliseconds of processor time. It looks at the end of each turn and
 * wakes nobody: the timer of `watchLoop` costs a program that mostly waits more than all its work.
 */
export function watchTurns(): () => number {
  let [last, longest] = [threadMs(), 0];
  const look = (): number => {
    const now = threadMs();
    [last, longest] = [now, Math.max(longest, now - last)];
    return longest;
  };
  const eachTurn = (): void => {
    look();
    setImmediate(eachTurn).unref();
  };
  eachTurn();
  return look;
}

/** proc(5), schedstat: nanoseconds that this thread, the one that runs JavaScript, has had a processor. */
function threadMs(): number {
  const length = readSync(schedstat, line, 0, line.length, 0);
  return Number.parseInt(line.toString('latin1', 0, length), 10) / 1e6;
}
