import { builtInVars } from '../compat/redefined-vars.ts';
import { clusterShape } from '../kube/kubeadm/settings.ts';
import type { Taint } from '../roles/node-metadata/vars.ts';
import type { ClusterVars } from './schema/index.ts';

// Reads the var `node`.

type NodeVars = Pick<ClusterVars, 'node'>;

/** Returns the labels or annotations without the entries that are set to null. */
export const withoutNulls = (map: Readonly<Record<string, string | null>> = {}): Record<string, string> =>
  Object.fromEntries(Object.entries(map).flatMap(([key, value]) => (value === null ? [] : [[key, value]])));

/** Splits each `VALUE:EFFECT` or `EFFECT` of one key in `node.taints`. The parts are not validated. */
export const splitTaints = (key: string, texts: string | readonly string[] | null) =>
  [texts ?? []].flat().map((text) => {
    const colon = text.lastIndexOf(':');
    return { key, ...(colon > 0 && { value: text.slice(0, colon) }), effect: text.slice(colon + 1) };
  });

/** Returns the taints of `node.taints` that have a valid effect; `checkNodeMetadata` refuses the others. */
export const listTaints = (vars: NodeVars): Taint[] =>
  Object.entries(builtInVars(vars).node?.taints ?? {})
    .flatMap(([key, texts]) => splitTaints(key, texts))
    .flatMap((taint) => clusterShape.taints.unwrap().element.safeParse(taint).data ?? []);

/** Whether kubeadm's CoreDNS tolerates the taints in the vars. It tolerates the control-plane taint too. */
export const canRunDns = (vars: NodeVars): boolean =>
  listTaints(vars).every(({ key, effect }) => effect === 'PreferNoSchedule' || key === 'CriticalAddonsOnly');
