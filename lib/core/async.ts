/** Settles like `work`, or rejects with the signal's reason as soon as it aborts. A later result is ignored. */
export function abortable<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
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
