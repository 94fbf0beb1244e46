import type { Duplex } from 'node:stream';

/** Settles like `work`, or rejects with the signal's reason as soon as it aborts. A later result is ignored. */
export function abortable<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return work;
  return new Promise((resolve, reject) => {
    const waiters = getWaiters(signal).add(reject);
    if (signal.aborted) reject(signal.reason);
    void work.then(resolve, reject).then(() => waiters.delete(reject));
  });
}

type Waiters = Set<(reason: unknown) => void>;
const waitersBySignal = new WeakMap<AbortSignal, Waiters>();

/** Shares one listener per signal: Node scans all listeners on each addition, and hundreds of hosts use one signal. */
function getWaiters(signal: AbortSignal): Waiters {
  const existing = waitersBySignal.get(signal);
  if (existing !== undefined) return existing;
  const waiters: Waiters = new Set();
  waitersBySignal.set(signal, waiters);
  signal.addEventListener('abort', () => {
    for (const reject of waiters) reject(signal.reason);
  });
  return waiters;
}

/** Resolves to the result of `work`, or to undefined if it rejects or takes longer than `ms`. */
export function resolveWithin<T>(work: Promise<T>, ms: number): Promise<T | undefined> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, ms, undefined);
    void work.then(resolve, () => resolve(undefined)).then(() => clearTimeout(timer));
  });
}

const queue: (() => void)[] = [];

/**
 * Resolves in a later event loop iteration, one caller per iteration. When hundreds of hosts have work at the same
 * moment, the loop can then serve sockets, timers, signals and the display between them.
 */
export function yieldToEventLoop(): Promise<void> {
  return new Promise((resolve) => {
    if (queue.push(resolve) === 1) setImmediate(resumeNext);
  });
}

function resumeNext(): void {
  queue.shift()?.();
  if (queue.length > 0) setImmediate(resumeNext);
}

/**
 * Makes a flowing stream emit its buffered data in a separate event loop iteration. Otherwise all readable sockets are
 * read in one iteration, and twenty handshakes block the loop together. The stream is corked during a read, so the
 * reply is sent as one packet.
 */
export function readCooperatively(stream: Duplex): void {
  const read = (): void => {
    stream.cork();
    // Runs after the promise callbacks that the read triggers.
    process.nextTick(() => stream.uncork());
    // Each call returns one chunk, and no further `readable` event announces the others.
    while (stream.read() !== null);
  };
  // A `readable` listener stops the stream from flowing; it then emits `data` on each read().
  stream.once('resume', () => stream.on('readable', () => void yieldToEventLoop().then(read)));
}

/** The longest delay that setTimeout accepts, about 24 days. A longer one would fire at once. */
export const maxTimeoutMs = 2 ** 31 - 1;
