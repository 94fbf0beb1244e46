import type { HostView } from '../../lib/index.ts';
import type { CalicoVars } from './vars.ts';

/** Typha listens on a host port, so replicas beyond the number of nodes would stay Pending. */
export function capTyphaReplicas(
  { typhaReplicas, nodeGroups }: Pick<CalicoVars, 'typhaReplicas' | 'nodeGroups'>,
  inventory: readonly Pick<HostView, 'groups'>[],
): number {
  const nodes = inventory.filter(({ groups }) => nodeGroups?.some((name) => groups.includes(name)) ?? true);
  return Math.min(typhaReplicas, nodes.length);
}
