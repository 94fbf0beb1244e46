import { badInput } from '../core/errors.ts';
import { didYouMean } from '../core/suggest.ts';
import { warn } from '../core/warning.ts';
import type { Cluster, HostSet, HostView, Inventory, InventorySource, TypedCluster } from './types.ts';

/** Filters out hosts with `state: 'leaving'`. Plays and roles see only the remaining hosts. */
export const withoutLeavingHosts = <H extends Pick<HostView, 'state'>>(hosts: readonly H[]): readonly H[] =>
  hosts.filter(({ state }) => state !== 'leaving');

/** Creates a playbook's view of a loaded inventory. A missing group that is listed in `optional` is empty. */
export function createCluster<G extends string, V>(
  inventory: Pick<Inventory<G, V>, 'hosts' | 'groups' | 'folder'> & { readonly source?: InventorySource | undefined },
  optional: readonly NoInfer<G>[] = [],
): Cluster<G, V> {
  const hosts = withoutLeavingHosts(inventory.hosts);
  return {
    group: (...names) => {
      const present = names.filter((name) => inventory.groups.has(name) || !optional.includes(name));
      const members = new Set(present.flatMap((name) => requireGroup(inventory, name)));
      if (inventory.source?.repository === undefined) return hostSet(hosts.filter(({ name }) => members.has(name)));
      const byName = new Map(hosts.map((host) => [host.name, host]));
      return inPlayOrder(
        [...members].flatMap((name) => byName.get(name) ?? []),
        names.join(', '),
        inventory.source,
      );
    },
    all: inPlayOrder(hosts, 'all', inventory.source),
    leaving: hostSet(inventory.hosts.filter(({ state }) => state === 'leaving')),
    folder: inventory.folder,
  };
}

/** For a list of hosts, the note to give if a playbook depends on which of them is first. */
const orderNotes = new WeakMap<readonly HostView[], string>();

/** A play in Ansible follows the order of its group, which need not be the order in which the files name the hosts. */
function inPlayOrder<V>(hosts: readonly HostView<V>[], group: string, source: InventorySource | undefined): HostSet<V> {
  const names = new Set(hosts.map(({ name }) => name));
  const [first] = names;
  const listed = source?.listedHosts?.find((name) => names.has(name));
  if (listed !== undefined && listed !== first)
    orderNotes.set(
      hosts,
      `the first host of ${group} is ${first}, as in an Ansible play, although the inventory names ${listed} earlier; if ${listed} is meant, move it to the start of the group`,
    );
  return hostSet(hosts);
}

function selectFirst<V>(hosts: readonly HostView<V>[]): readonly HostView<V>[] {
  const note = orderNotes.get(hosts);
  if (note !== undefined) warn(note, 'first-host');
  // An empty list stays the same object, by which `buildPlays` finds its group.
  return hosts.length === 0 ? hosts : hosts.slice(0, 1);
}

/** Wraps hosts in a `HostSet`. `first` and `rest` of an empty set are empty. */
export function hostSet<V>(hosts: readonly HostView<V>[]): HostSet<V> {
  return {
    hosts,
    get first() {
      return hostSet(selectFirst(hosts));
    },
    get rest() {
      return hostSet(hosts.slice(1));
    },
  };
}

/** Returns the first host of a set. @throws BadInput if the set is empty */
export function firstHost<V>({ hosts }: Pick<HostSet<V>, 'hosts'>): HostView<V> {
  const [first] = selectFirst(hosts);
  if (first !== undefined) return first;
  throw badInput('the playbook needs the first host of a group that has no hosts', { fix: 'add a host to the group' });
}

/** Changes only the type: `loadInventory` has parsed each host's vars with the schemas of its groups. */
export function withGroupTypes<G extends string, V, M>(cluster: Cluster<G, V>): TypedCluster<G, V, M>;
export function withGroupTypes(cluster: object): object {
  return cluster;
}

function requireGroup<G extends string>({ groups }: Pick<Inventory<G>, 'groups'>, name: G): readonly string[] {
  const members = groups.get(name);
  if (members !== undefined) return members;
  throw badInput(`the inventory has no group '${name}'`, {
    fix: didYouMean(name, groups.keys()) ?? `use one of ${[...groups.keys()].join(', ')}`,
  });
}
