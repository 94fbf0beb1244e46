/** `work`, or the signal's reason as soon as it is aborted; what `work` does then is nobody's concern any more. */
export function abortable<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const waiting = waitingFor(signal).add(reject);
    if (signal.aborted) reject(signal.reason);
    void work.then(resolve, reject).then(() => waiting.delete(reject));
  });
}

type Waiting = Set<(reason: unknown) => void>;
const bySignal = new WeakMap<AbortSignal, Waiting>();

/** One listener for all: Node goes through those that a signal has whenever one is added, and hundreds of hosts wait for the same. */
function waitingFor(signal: AbortSignal): Waiting {
  const known = bySignal.get(signal);
  if (known !== undefined) return known;
  const waiting: Waiting = new Set();
  bySignal.set(signal, waiting);
  signal.addEventListener('abort', () => {
    for (const reject of waiting) reject(signal.reason);
  });
  return waiting;
}

/** `work`, or undefined after `ms`, or when it fails. */
export function resolveWithin<T>(work: Promise<T>, ms: number): Promise<T | undefined> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, ms, undefined);
    void work.then(resolve, () => resolve(undefined)).then(() => clearTimeout(timer));
  });
}
