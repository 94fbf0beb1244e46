import type { Context, HostHandle, HostView, Probe } from '../../../lib/index.ts';
import { listOtherHosts, queryHosts } from '../../query-hosts.ts';

export interface Peer<State> {
  readonly name: string;
  readonly reach: HostHandle | undefined;
  /** Undefined if the host is unreachable. */
  readonly state: State | undefined;
}

export const etcdHosts = (inventory: readonly HostView[], group: string): readonly HostView[] =>
  inventory.filter(({ groups }) => groups.includes(group));

/** Runs a probe on all other etcd hosts concurrently. */
export async function probeEtcdPeers<State>(
  context: Context,
  group: string,
  createProbe: (host: HostView) => Probe<State>,
): Promise<readonly Peer<State>[]> {
  const others = listOtherHosts(context, etcdHosts(context.inventory, group));
  const results = await queryHosts(context, others, (reach) => reach.read(createProbe(reach.host)));
  return results.map(({ host: { name }, reach, answer }) => ({ name, reach, state: answer }));
}
