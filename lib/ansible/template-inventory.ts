// The vars `groups`, `group_names` and `hostvars` of templates.

import { getOwn, isObject, omitUndefined } from '../core/objects.ts';
import { withoutLeavingHosts } from '../inventory/cluster.ts';
import type { HostInventory } from '../inventory/host-inventory.ts';
import type { Host, HostVarsReader } from '../inventory/types.ts';
import type { Facts } from '../resources/facts/facts.ts';
import { LazyDict, type LookUp, notSet } from './jinja/data.ts';
import { factVar, isFactVar } from './jinja/facts.ts';
import { isSettingVar, shortHostname } from './special-vars.ts';

interface TemplateSources {
  readonly inventory: HostInventory;
  /** Throws if the facts of the host are not available. */
  readonly getFacts: (host: string) => Facts;
  readonly onSecret: () => void;
}

export const isInventoryVar = (name: string): boolean => ['groups', 'group_names', 'hostvars'].includes(name);

export function readInventoryVar(name: string, host: string, sources: TemplateSources): unknown {
  const reader = openHostVars(sources);
  if (name !== 'hostvars') return reader.find(host)?.(name);
  return new LazyDict(
    (other) => {
      const vars = reader.find(other);
      return vars && withFacts(vars, () => sources.getFacts(other));
    },
    () => reader.listHosts(),
  );
}

/** Whether the inventory sets a var for the host. */
export const isDefinedInInventory = (name: string, host: string, inventory: HostInventory): boolean =>
  openHostVars({ inventory, onSecret: () => undefined }).defines(host, name);

const withFacts =
  (vars: LookUp, getFacts: () => Facts): LookUp =>
  (name) =>
    isFactVar(name) ? factVar(name, getFacts(), () => undefined) : vars(name);

/** In a repository the hosts have only Ansible's vars. Otherwise they also have those of konverge's own files. */
function openHostVars({ inventory, onSecret }: Omit<TemplateSources, 'getFacts'>): HostVarsReader {
  const { source, overrides } = inventory;
  const ansible = source?.openHostVars?.(overrides, onSecret);
  if (ansible !== undefined && source?.repository !== undefined) return ansible;
  const hosts = new Map(withoutLeavingHosts(inventory.hosts).map((host) => [host.name, host]));
  return {
    listHosts: () => ansible?.listHosts() ?? [...hosts.keys()],
    defines: (name, key) => ansible?.defines(name, key) === true || hasOwnVar(key, hosts.get(name)),
    find(name) {
      const host = hosts.get(name);
      const vars = ansible?.find(name);
      if (host === undefined) return vars;
      return (key) => {
        const value = vars?.(key);
        return value === undefined ? readOwnVar(key, host, inventory) : value;
      };
    },
  };
}

/** A var that is encrypted for others or needs facts is a getter, which would throw. */
function hasOwnVar(name: string, host: Host | undefined): boolean {
  const property = isObject(host?.vars) ? Object.getOwnPropertyDescriptor(host.vars, name) : undefined;
  return property !== undefined && (!('value' in property) || property.value !== undefined);
}

/** Gives a host of hosts.ts the vars that it would have in an Ansible inventory. */
function readOwnVar(name: string, host: Host, inventory: HostInventory): unknown {
  if (name === 'groups') return listGroups(inventory);
  const special = omitUndefined({
    inventory_hostname: host.name,
    inventory_hostname_short: shortHostname(host.name),
    group_names: host.groups.length === 0 ? ['ungrouped'] : host.groups.toSorted(),
    ansible_host: host.ssh.host ?? host.address,
    ansible_port: host.ssh.port,
    ansible_user: host.ssh.user,
  });
  const entries: readonly [string, unknown][] = Object.entries(isObject(host.vars) ? host.vars : {});
  const value = getOwn<unknown>(special, name) ?? entries.find(([key]) => key === name)?.[1];
  return value === undefined && isSettingVar(name) ? notSet : value;
}

function listGroups({ hosts, groups }: HostInventory): ReadonlyMap<string, readonly string[]> {
  const remaining = withoutLeavingHosts(hosts);
  const names = new Set(remaining.map(({ name }) => name));
  return new Map([
    ['all', [...names]],
    ['ungrouped', remaining.filter((host) => host.groups.length === 0).map(({ name }) => name)],
    ...[...groups].map(([group, members]) => [group, members.filter((name) => names.has(name))] as const),
  ]);
}
