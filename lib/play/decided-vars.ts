// Vars whose default depends on what the hosts have.

import { isPlainMap } from '../core/objects.ts';
import type { VarsPatch } from '../inventory/define.ts';
import type { HostView } from '../inventory/types.ts';

/** The patches of each host that has any, as JSON data. They are merged into its vars in order. */
export type DecidedVars<V> = ReadonlyMap<string, readonly VarsPatch<V>[]>;

/** Returns the hosts with the decided vars. Hosts that share their vars and have equal patches share the result. */
export function withDecidedVars<H extends HostView>(hosts: readonly H[], decided: DecidedVars<unknown>): readonly H[] {
  const results = new Map<unknown, Map<string, unknown>>();
  return hosts.map((host) => {
    const patches = decided.get(host.name);
    if (patches === undefined) return host;
    const byPatches = results.getOrInsertComputed(host.vars, () => new Map());
    return {
      ...host,
      vars: byPatches.getOrInsertComputed(JSON.stringify(patches), () => patches.reduce(applyPatch, host.vars)),
    };
  });
}

export const isSameDecision = (a: DecidedVars<unknown>, b: DecidedVars<unknown>): boolean =>
  JSON.stringify([...a]) === JSON.stringify([...b]);

/** Copies descriptors, because a var whose value is not known yet is a getter that throws. */
function applyPatch(value: unknown, patch: unknown): unknown {
  if (!isPlainMap(value) || !isPlainMap(patch)) return patch;
  const patched = Object.entries(patch).map(([key, entry]) => [key, applyPatch(value[key], entry)]);
  return Object.defineProperties(
    {},
    { ...Object.getOwnPropertyDescriptors(value), ...Object.getOwnPropertyDescriptors(Object.fromEntries(patched)) },
  );
}
