import type { Context, HostHandle, HostView, Probe } from '../../lib/index.ts';
import { listOtherHosts, queryHosts } from '../../lib/kubernetes/internal.ts';

export interface Peer<State> {
  readonly name: string;
  readonly reach: HostHandle | undefined;
  /** undefined = it cannot be reached */
  readonly state: State | undefined;
}

export const etcdHosts = (inventory: readonly HostView[], group: string): readonly HostView[] =>
  inventory.filter(({ groups }) => groups.includes(group));

/** Asks every etcd host but this one the same, all at once. */
export async function probeEtcdPeers<State>(
  context: Context,
  group: string,
  question: (host: HostView) => Probe<State>,
): Promise<readonly Peer<State>[]> {
  const others = listOtherHosts(context, etcdHosts(context.inventory, group));
  const answers = await queryHosts(context, others, (reach) => reach.read(question(reach.host)));
  return answers.map(({ host: { name }, reach, answer }) => ({ name, reach, state: answer }));
}
