import type { Membership } from './membership.ts';
import { groupIn, type ParsedInventory } from './parsed-inventory.ts';

/** Groups that Kubespray makes while it runs (its role dynamic_groups, 2.27 and later), and whose hosts they get. */
const made: readonly (readonly [string, readonly string[]])[] = [
  ['kube_control_plane', ['kube-master']],
  ['kube_node', ['kube-node']],
  ['calico_rr', ['calico-rr']],
  ['k8s_cluster', ['kube_control_plane', 'kube_node', 'calico_rr', 'kube-master', 'kube-node', 'calico-rr']],
];

/** Adds them to an inventory that leaves them out, so that `group_vars/k8s_cluster/` counts; whether there were any. */
export function addMadeGroups(outline: ParsedInventory, membership: Membership): boolean {
  let isNew = false;
  for (const [name, from] of made) {
    const hosts = from
      .flatMap((group) => membership.hostsOf(group) ?? [])
      .filter((host) => membership.hostsOf(name)?.includes(host) !== true);
    const origin = outline.hosts.get(hosts[0] ?? '')?.origin;
    if (origin === undefined) continue;
    const group = groupIn(outline, name, origin);
    for (const host of hosts) group.hosts.add(host);
    isNew = true;
  }
  return isNew;
}
