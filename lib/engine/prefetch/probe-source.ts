import type { CommandResult } from '../../resources/contract.ts';
import type { Script } from '../../script/sh.ts';
import type { ConnectedHost } from '../host-pool.ts';
import type { ProbeCache } from './probe-cache.ts';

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
