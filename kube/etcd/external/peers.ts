import type { Context, HostHandle, HostView, Probe, Script } from '../../../lib/index.ts';
import { listOtherHosts, queryHosts } from '../../query-hosts.ts';
import { defineExternalEtcdctl } from '../etcdctl.ts';
import { clientUrl } from '../members.ts';
import { caFiles, memberFiles } from './paths.ts';

export interface Peer<State> {
  readonly name: string;
  readonly reach: HostHandle | undefined;
  /** Undefined if the host is unreachable. */
  readonly state: State | undefined;
}

export const etcdHosts = (inventory: readonly HostView[], group: string): readonly HostView[] =>
  inventory.filter(({ groups }) => groups.includes(group));

/** Lists the inventory hosts behind the endpoints of an external etcd. */
export const listEndpointHosts = (inventory: readonly HostView[], endpoints: readonly string[]): readonly HostView[] =>
  inventory.filter(({ address }) => endpoints.includes(clientUrl(address)));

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

/** Defines the shell function `e`, which runs etcdctl against the local member only. */
export const localEtcdctl = (address: string): Script =>
  defineExternalEtcdctl({ endpoints: [clientUrl(address)], caFile: caFiles.certFile, ...memberFiles });
