import { dirname, resolve } from 'node:path';
import { ipFamily } from '../core/ip.ts';
import { isBuiltIn, type Membership } from './membership.ts';
import type { ParsedInventory } from './parsed-inventory.ts';

/** Returns a function for each of Ansible's special vars that follows from the hosts and groups. */
export function defineSpecialVars(
  inventory: ParsedInventory,
  membership: Membership,
): Readonly<Record<string, (host: string) => unknown>> {
  let groups: ReadonlyMap<string, readonly string[]> | undefined;
  return {
    inventory_hostname: (host) => host,
    inventory_hostname_short: (host) => (ipFamily(host) === undefined ? host.split('.', 1)[0] : host),
    inventory_dir: (host) => dirname(resolve(inventory.hosts.get(host)?.origin.file ?? '')),
    group_names: (host) => membership.groupsOf(host).slice(1).toSorted(),
    groups: () => (groups ??= listGroups(inventory, membership)),
  };
}

/** Ansible lists the hosts of nested groups level by level. */
function listGroups({ groups }: ParsedInventory, membership: Membership): ReadonlyMap<string, readonly string[]> {
  const childrenOf = (name: string): readonly string[] => [...(groups.get(name)?.children.keys() ?? [])];
  const names = [...groups.keys()].filter((name) => !isBuiltIn(name));
  const nested = new Set(names.flatMap(childrenOf));
  const topLevel = ['ungrouped', ...childrenOf('all'), ...names.filter((name) => !nested.has(name))];
  const ungrouped = new Set(membership.hostsOf('ungrouped'));
  const ownHosts = (name: string): readonly string[] => {
    const listed = [...(groups.get(name)?.hosts ?? [])];
    return name === 'ungrouped' ? [...listed.filter((host) => ungrouped.has(host)), ...ungrouped] : listed;
  };
  const listHosts = (group: string): readonly string[] => {
    const found = new Set([group]);
    for (const name of found) for (const child of name === 'all' ? topLevel : childrenOf(name)) found.add(child);
    return [...new Set([...found].flatMap(ownHosts))];
  };
  return new Map(['all', 'ungrouped', ...names].map((name) => [name, listHosts(name)]));
}
