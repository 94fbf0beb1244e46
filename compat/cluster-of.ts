import { deprecated } from '../lib/core/deprecation.ts';
import { createCluster } from '../lib/inventory/cluster.ts';
import type { Cluster, Inventory, InventorySource } from '../lib/inventory/types.ts';

/** An inventory that a program built itself; leaving out `folder` is deprecated. */
export interface InventoryInput<G extends string, V> {
  readonly hosts: Inventory<G, V>['hosts'];
  readonly groups: Inventory<G, V>['groups'];
  readonly folder?: string;
}

/** @deprecated Internal. */
export function clusterOf<G extends string, V>(
  inventory: InventoryInput<G, V> & { readonly source?: InventorySource | undefined },
  optional: readonly NoInfer<G>[] = [],
): Cluster<G, V> {
  if (inventory.folder === undefined)
    deprecated('clusterOf() without a folder', 'add folder, the directory of the inventory file');
  const { hosts, groups, source, folder = process.cwd() } = inventory;
  return createCluster({ hosts, groups, source, folder }, optional);
}
