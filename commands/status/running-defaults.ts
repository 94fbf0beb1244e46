import { type ClusterHost, isClusterHost } from '../../cluster/core/topology.ts';
import { clusterDefaults } from '../../cluster/features/running-defaults.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import type { ReadContext } from '../../lib/index.ts';
import { withDecidedVars } from '../../lib/play/decided-vars.ts';

/**
 * Gives the unset vars the values that `site` would use, and drops the hosts that it would leave alone. It reads no host
 * that `--limit` leaves out.
 */
export async function withRunningDefaults(context: ReadContext<ClusterVars>): Promise<ReadContext<ClusterVars>> {
  const selected = new Set(context.hosts.map(({ name }) => name));
  const decided = await clusterDefaults.observe({
    hosts: context.inventory,
    // The snapshot reports the hosts that fail.
    read: async (name, probe) => (selected.has(name) ? context.read(name, probe).catch(() => undefined) : undefined),
  });
  const complete = (hosts: readonly ClusterHost[]): readonly ClusterHost[] =>
    withDecidedVars(hosts, decided).filter(isClusterHost);
  return { ...context, hosts: complete(context.hosts), inventory: complete(context.inventory) };
}
