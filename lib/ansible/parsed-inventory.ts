import { inventoryError, type LocatedNote, type LocatedProblem } from '../inventory/problems.ts';
import type { Origin, VarPath, VarTree } from '../inventory/tree.ts';
import { expandHosts } from './host-range.ts';

/** Vars by name. Setting a var again replaces its whole value, which is Ansible's default. */
export type Vars = Map<string, VarTree>;

export interface ParsedGroup {
  readonly origin: Origin;
  /** The direct members, in file order. */
  readonly hosts: Set<string>;
  readonly children: Map<string, Origin>;
  readonly vars: Vars;
}

export interface Diagnostics {
  readonly problems: LocatedProblem[];
  readonly notes: LocatedNote[];
}

/** The files of an Ansible inventory, before group membership and var precedence are resolved. */
export interface ParsedInventory extends Diagnostics {
  readonly groups: Map<string, ParsedGroup>;
  readonly hosts: Map<string, { readonly origin: Origin; readonly vars: Vars }>;
  /** For each source that only Ansible can read, the problem to report if Ansible is not asked. */
  readonly foreignSources: LocatedProblem[];
  /** How many host names have been listed, with ranges expanded and repetitions counted. */
  listed: number;
}

export const emptyInventory = (): ParsedInventory => ({
  groups: new Map(),
  hosts: new Map(),
  foreignSources: [],
  listed: 0,
  problems: [],
  notes: [],
});

export function getOrAddGroup({ groups }: ParsedInventory, name: string, origin: Origin): ParsedGroup {
  return groups.getOrInsertComputed(name, () => ({ origin, hosts: new Set(), children: new Map(), vars: new Map() }));
}

/** Kubernetes supports 5,000 nodes. Beyond these limits, a range is almost certainly a typo. */
const maxHosts = 20_000;
const maxListed = 200_000;

/** Adds every host that the pattern expands to. @throws BadInput if the inventory becomes too large */
export function addHosts(
  inventory: ParsedInventory,
  group: ParsedGroup,
  pattern: string,
  vars: Vars,
  origin: Origin,
): void {
  const expanded = expandHosts(pattern);
  if (expanded.names === undefined)
    return addProblem(inventory, origin, expanded.problem, 'use one name, or a range such as node[01:10]');
  if (expanded.port !== undefined && !vars.has('ansible_port'))
    vars.set('ansible_port', { kind: 'leaf', origin, value: expanded.port });
  for (const name of expanded.names) addHost(inventory, group, name, vars, origin);
}

/** @throws BadInput if the inventory becomes too large */
export function addHost(
  inventory: ParsedInventory,
  group: ParsedGroup,
  name: string,
  vars: Vars,
  origin: Origin,
): void {
  const host = inventory.hosts.getOrInsertComputed(name, () => ({ origin, vars: new Map() }));
  for (const [key, value] of vars) host.vars.set(key, value);
  group.hosts.add(name);
  inventory.listed += 1;
  if (inventory.hosts.size <= maxHosts && inventory.listed <= maxListed) return;
  const message = `the inventory exceeds the limit of ${maxHosts} hosts, or of ${maxListed} entries in groups`;
  throw inventoryError([{ origin, path: [], message, fix: 'check the ranges, or split the inventory' }], 0);
}

export function addProblem(
  { problems }: Diagnostics,
  origin: Origin,
  message: string,
  fix: string,
  path: VarPath = [],
): void {
  problems.push({ origin, path, message, fix });
}
