import { type InventoryInput, missingFolder } from '../compat/inventory.ts';
import { badInput } from '../core/errors.ts';
import { didYouMean } from '../core/suggest.ts';
import type { Cluster, HostSet, HostView, Inventory } from './types.ts';

/** The hosts that are there to stay: what plays and roles see of an inventory. */
export const withoutLeavingHosts = <H extends Pick<HostView, 'state'>>(hosts: readonly H[]): readonly H[] =>
  hosts.filter(({ state }) => state !== 'leaving');

/** The loaded inventory by the names that a playbook uses; a group of `optional` that is not there is empty. */
export function createCluster<G extends string, V>(
  inventory: InventoryInput<G, V>,
  optional: readonly NoInfer<G>[] = [],
): Cluster<G, V> {
  const hosts = withoutLeavingHosts(inventory.hosts);
  return {
    group: (...names) => {
      const present = names.filter((name) => inventory.groups.has(name) || !optional.includes(name));
      const members = new Set(present.flatMap((name) => membersOf(inventory, name)));
      return hostSet(hosts.filter(({ name }) => members.has(name)));
    },
    all: hostSet(hosts),
    leaving: hostSet(inventory.hosts.filter(({ state }) => state === 'leaving')),
    folder: inventory.folder ?? missingFolder(),
  };
}

/** `first` and `rest` of an empty set are empty. */
export function hostSet<V>(hosts: readonly HostView<V>[]): HostSet<V> {
  return {
    hosts,
    get first() {
      return hostSet(hosts.slice(0, 1));
    },
    get rest() {
      return hostSet(hosts.slice(1));
    },
  };
}

function membersOf<G extends string>({ groups }: Pick<Inventory<G>, 'groups'>, name: G): readonly string[] {
  const members = groups.get(name);
  if (members !== undefined) return members;
  const near = didYouMean(name, groups.keys());
  throw badInput(`the inventory has no group '${name}'`, {
    fix: near ?? `its groups are ${[...groups.keys()].join(', ')}`,
  });
}
