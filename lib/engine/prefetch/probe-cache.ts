import { asKonvergeError, type KonvergeError } from '../../core/errors.ts';
import type { PreparedStep } from '../../play/role.ts';
import type { CommandResult } from '../../resources/contract.ts';
import type { Script } from '../../script/sh.ts';
import type { ConnectedHost } from '../host-pool.ts';

interface Prefetch {
  readonly generation: number;
  /** From `performance.now()`. */
  readonly time: number;
  /** The plays that it has left out because of `endsPrefetch`. */
  readonly deferred: readonly object[];
}

/** The probe results of one run. Only writes by the run make a result stale. */
export interface ProbeCache {
  /** Returns the number of writes so far, on all hosts together. */
  generation(): number;
  /** Drops the results of these hosts. Call it both before and after a write. */
  recordWrite(...hosts: readonly string[]): void;
  isWritten(host: string): boolean;
  /** The last prefetch of each host. */
  readonly prefetched: Map<string, Prefetch>;
  /** The probes of each role that reads nothing about its host. They only decide what is prefetched. */
  readonly commonProbes: WeakMap<PreparedStep, readonly Script[]>;
  /**
   * Returns one result per script, from `minGeneration` or later. Missing results are fetched in one round trip, and
   * requests in flight are shared. Once a round trip has timed out, all further ones to that host fail at once, so that
   * only a role's own probe can wait again. @throws like `Session.run`
   */
  fetch(target: ConnectedHost, scripts: readonly Script[], minGeneration: number): Promise<readonly CommandResult[]>;
}

/** The probes of a round trip share one promise, because one for each probe costs more than parsing its result. */
interface RoundTrip {
  readonly generation: number;
  readonly results: Promise<readonly CommandResult[]>;
}

type Entries = Map<Script, { readonly trip: RoundTrip; readonly index: number }>;

/** The text does not identify a script with secret variables, so its result is never that of another script or host. */
export const isCacheable = (script: Script): boolean => script.secretEnv === undefined;

/** `onTimeout` is called once for each host on which a round trip times out. */
export function createProbeCache(onTimeout?: (host: string) => void): ProbeCache {
  let generation = 0;
  const writtenHosts = new Set<string>();
  const entriesByHost = new Map<string, Entries>();
  const timeouts = new Map<string, KonvergeError>();

  function recordTimeout(host: string, error: KonvergeError): never {
    if (error.code === 'TimedOut' && !timeouts.has(host)) {
      timeouts.set(host, error);
      onTimeout?.(host);
    }
    throw error;
  }

  // Most scripts are the same on all hosts, so each text is stored once.
  const scriptsByText = new Map<string, Script>();
  const intern = (script: Script): Script =>
    isCacheable(script) ? scriptsByText.getOrInsertComputed(script.text, () => script) : script;

  return {
    generation: () => generation,
    recordWrite(...hosts) {
      generation += 1;
      for (const host of hosts) {
        writtenHosts.add(host);
        entriesByHost.delete(host);
      }
    },
    isWritten: (host) => writtenHosts.has(host),
    prefetched: new Map(),
    commonProbes: new WeakMap(),
    fetch(target, scripts, minGeneration) {
      const { name } = target.host;
      if (timeouts.has(name)) return Promise.reject(timeouts.get(name));

      const entries = entriesByHost.getOrInsertComputed(name, () => new Map());
      const keys = scripts.map(intern);

      const isStale = (script: Script): boolean => (entries.get(script)?.trip.generation ?? -1) < minGeneration;
      startProbes(target, [...new Set(keys.filter(isStale))], entries, generation);
      return collectResults(keys, entries).catch((error: unknown) => recordTimeout(name, asKonvergeError(error)));
    },
  };
}

/** Sends the scripts in one round trip and stores their pending results immediately. */
function startProbes(target: ConnectedHost, scripts: readonly Script[], entries: Entries, generation: number): void {
  if (scripts.length === 0) return;
  const results = target.session
    .run(scripts, { repeatable: true })
    .then((list) => scripts.map((script, i) => internResult(script, list[i])));
  // Current callers receive the error; later callers probe again.
  results.catch(() => scripts.forEach((script) => entries.delete(script)));
  const trip = { generation, results };
  scripts.forEach((script, index) => entries.set(script, { trip, index }));
}

async function collectResults(scripts: readonly Script[], entries: Entries): Promise<readonly CommandResult[]> {
  const wanted = scripts.map((script) => entries.get(script) ?? notStarted());
  const trips = [...new Set(wanted.map(({ trip }) => trip))];
  const lists = await Promise.all(trips.map(({ results }) => results));
  return wanted.map(({ trip, index }) => lists[trips.indexOf(trip)]?.[index] ?? notStarted());
}

function notStarted(): never {
  throw new Error('probe not started');
}

const lastResults = new WeakMap<Script, CommandResult>();

/** Most results are also the same on all hosts, so equal results share one object. */
function internResult(script: Script, result: CommandResult | undefined): CommandResult {
  if (result === undefined) throw new Error('the session returned no result');
  const { code, stdout, stderr } = result;
  const last = lastResults.get(script);
  if (last?.code === code && last.stdout.equals(stdout) && last.stderr.equals(stderr)) return last;
  // A small Buffer is a slice of a shared pool, and would keep the whole pool alive.
  const copy = { ...result, stdout: stdout.length === 0 ? stdout : Buffer.alloc(stdout.length, stdout) };
  lastResults.set(script, copy);
  return copy;
}

/** What `--verbose` says for `onTimeout`. The roles run anyway, because the time may only have been too short for all of them together. */
export const timeoutNote = {
  text: 'reading the state of this host has timed out, so it is read again for each role alone; the progress lines name the probe that waits',
} as const;

/** Supplies the probe results for one execution of a role. */
export interface ProbeSource {
  /** Returns the results for an `ensure`. */
  probe(target: ConnectedHost, scripts: readonly Script[]): Promise<readonly CommandResult[]>;
  /** Returns the result for a `read`, or undefined if the host returned none. */
  read(target: ConnectedHost, script: Script): Promise<CommandResult | undefined>;
  /** Resolves when the role may apply a change. */
  beforeApply(): Promise<void>;
}

/** Runs every probe on the host. */
export const liveProbes: ProbeSource = {
  probe: (target, scripts) => target.session.run(scripts, { repeatable: true }),
  read: async (target, script) => (await target.session.run([script], { repeatable: true }))[0],
  beforeApply: () => Promise.resolve(),
};

/**
 * Serves cached results from `generation` or later. These may only be used to find that nothing needs to change. Before
 * an apply, after a timeout, or when a read is repeated (as in polling), `onAbandon` is called and the role's promise
 * never settles.
 */
export function cachedProbes(cache: ProbeCache, generation: number, onAbandon: () => void): ProbeSource {
  const reads = new Set<string>();
  let isAbandoned = false;
  const abandon = (): Promise<never> => {
    isAbandoned = true;
    onAbandon();
    return new Promise(() => undefined);
  };

  // The timeout may be that of another role's probe. A role that catches it would take the host for unavailable.
  const abandonIfTimedOut = (error: unknown): Promise<never> =>
    asKonvergeError(error).code === 'TimedOut' ? abandon() : Promise.reject(error);
  const probe: ProbeSource['probe'] = (target, scripts) =>
    isAbandoned ? abandon() : cache.fetch(target, scripts, generation).catch(abandonIfTimedOut);

  return {
    probe,
    async read(target, script) {
      const key = `${target.host.name} ${script.text}`;
      if (reads.has(key)) return abandon();
      reads.add(key);
      return (await probe(target, [script]))[0];
    },
    beforeApply: abandon,
  };
}
