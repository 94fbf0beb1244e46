import { getOrAdd } from '../../core/objects.ts';
import type { CommandResult } from '../../resources/contract.ts';
import type { Script } from '../../script/sh.ts';
import type { ConnectedHost } from '../host-pool.ts';

/** The probe results of one run. Only writes by the run make a result stale. */
export interface ProbeCache {
  /** Returns the number of writes so far, on all hosts together. */
  generation(): number;
  /** Drops the results of these hosts. Call it both before and after a write. */
  recordWrite(...hosts: readonly string[]): void;
  isWritten(host: string): boolean;
  /** The last prefetch of each host, with its `performance.now()` time. */
  readonly prefetched: Map<string, { readonly generation: number; readonly time: number }>;
  /**
   * Returns one result per script, from `minGeneration` or later. Missing results are fetched in one round trip, and
   * requests in flight are shared. @throws like `Session.run`
   */
  fetch(target: ConnectedHost, scripts: readonly Script[], minGeneration: number): Promise<readonly CommandResult[]>;
}

type Entries = Map<Script, { readonly generation: number; readonly result: Promise<CommandResult> }>;

export function createProbeCache(): ProbeCache {
  let generation = 0;
  const writtenHosts = new Set<string>();
  const entriesByHost = new Map<string, Entries>();
  // Most scripts are the same on all hosts, so each text is stored once.
  const scriptsByText = new Map<string, Script>();
  const intern = (script: Script): Script => {
    const first = scriptsByText.get(script.text) ?? script;
    scriptsByText.set(first.text, first);
    return first;
  };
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
    fetch(target, scripts, minGeneration) {
      const entries = getOrAdd(entriesByHost, target.host.name, () => new Map());
      const keys = scripts.map(intern);
      const isStale = (script: Script): boolean => (entries.get(script)?.generation ?? -1) < minGeneration;
      startProbes(target, [...new Set(keys.filter(isStale))], entries, generation);
      return Promise.all(keys.map((key) => entries.get(key)?.result ?? Promise.reject(new Error('probe not started'))));
    },
  };
}

/** Sends the scripts in one round trip and stores their pending results immediately. */
function startProbes(target: ConnectedHost, scripts: readonly Script[], entries: Entries, generation: number): void {
  if (scripts.length === 0) return;
  const pending = target.session.run(scripts, { repeatable: true });
  for (const [i, script] of scripts.entries()) {
    const result = pending.then((results) => internResult(script, results[i]));
    // Current callers receive the error; later callers probe again.
    result.catch(() => entries.delete(script));
    entries.set(script, { generation, result });
  }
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
 * an apply, or when a read is repeated (as in polling), `onAbandon` is called and the role's promise never settles.
 */
export function cachedProbes(cache: ProbeCache, generation: number, onAbandon: () => void): ProbeSource {
  const reads = new Set<string>();
  let isAbandoned = false;
  const abandon = (): Promise<never> => {
    isAbandoned = true;
    onAbandon();
    return new Promise(() => undefined);
  };
  const probe: ProbeSource['probe'] = (target, scripts) =>
    isAbandoned ? abandon() : cache.fetch(target, scripts, generation);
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
