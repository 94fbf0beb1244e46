// What the roles share that replace a host's programs and configuration.

import { z } from 'zod';
import { type Resource, type Script, sh } from '../../lib/index.ts';

export const takeOverShape = {
  /** Replaces files that konverge did not write, and keeps copies. Without it, such a file refuses the host. */
  takeOver: z
    .boolean()
    .optional()
    .describe('replace programs and configuration that konverge did not write, and keep copies'),
};

interface Setting {
  readonly name: string;
  /** A read-only script that prints the values on the host, one per line. */
  readonly current: Script;
  readonly desired: readonly string[];
}

/** Shows both values of a setting whose change would otherwise appear only as a different checksum. */
export const showingSetting = <State, Out>(
  { name, current, desired }: Setting,
  resource: Resource<State, Out>,
): Resource<State, Out> => ({
  ...resource,
  async explain(host, changes) {
    const { stdout } = await host.run(sh`{ ${current}; } 2>/dev/null; exit 0`, { what: `read the ${name}` });
    const values = stdout.toString().split('\n').filter(Boolean);
    const lost = values.filter((value) => !desired.includes(value));
    const added = desired.filter((value) => !values.includes(value));
    if (lost.length === 0) return changes;
    return [
      ...changes,
      { path: name, from: lost.join(' '), to: added.length === 0 ? undefined : added.join(' '), isDetail: true },
    ];
  },
});

/**
 * Writes `current`, but leaves a file that equals `earlier` as it is. A new line of konverge then arrives with the next
 * other change of the file, and reloads no service by itself.
 */
export const keepingEarlier = <State, Out>(
  earlier: Resource<State, Out>,
  current: Resource<State, Out>,
): Resource<State, Out> => ({
  ...current,
  ...(earlier.evidence && { evidence: earlier.evidence }),
  diff: (state, prior) => (earlier.diff(state, prior).length === 0 ? [] : current.diff(state, prior)),
});
