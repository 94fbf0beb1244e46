import { addProblem, type ParsedInventory } from './parsed-inventory.ts';

export interface Membership {
  /** Returns a group's hosts in Ansible's order, including those of its children, or undefined for an unknown group. */
  hostsOf(group: string): readonly string[] | undefined;
  /** Returns a host's groups in rising order of var precedence, starting with `all`. */
  groupsOf(host: string): readonly string[];
}

/** In an inventory source, this orders a group and is no var of its hosts. */
export const priorityKey = 'ansible_group_priority';

export const isBuiltIn = (group: string): boolean => group === 'all' || group === 'ungrouped';

/** Real inventories nest a few levels. */
const maxDepth = 1000;

/** Resolves nested groups. A group that contains itself or is nested too deeply is added to the inventory's problems. */
export function resolveMembership(inventory: ParsedInventory): Membership {
  const { groups, hosts } = inventory;
  const members = new Map<string, ReadonlySet<string>>();
  const reported = new Set<string>();
  // Results are cached per group: twenty nested diamonds would otherwise mean a million paths.
  const collectHosts = (name: string, ancestors: readonly string[]): ReadonlySet<string> => {
    const cached = members.get(name);
    const group = groups.get(name);
    if (cached !== undefined || group === undefined || ancestors.length > maxDepth) return cached ?? new Set();
    if (ancestors.includes(name)) {
      const message = `a group contains itself: ${[...ancestors.slice(ancestors.indexOf(name)), name].join(' → ')}`;
      if (!reported.has(name)) addProblem(inventory, group.origin, message, 'remove one of them from its parent group');
      for (const ancestor of ancestors) reported.add(ancestor);
      return new Set();
    }
    const nested = [...group.children.keys()].flatMap((child) => [...collectHosts(child, [...ancestors, name])]);
    const result = new Set([...group.hosts, ...nested]);
    members.set(name, result);
    return result;
  };
  for (const name of groups.keys()) collectHosts(name, []);
  const grouped = new Set([...groups].flatMap(([name, group]) => (isBuiltIn(name) ? [] : [...group.hosts])));
  members.set('ungrouped', new Set([...hosts.keys()].filter((host) => !grouped.has(host))));
  members.set('all', new Set(hosts.keys()));
  const depths = computeDepths(inventory);
  const tooDeep = [...groups].find(([name]) => (depths.get(name) ?? 1) > maxDepth)?.[1];
  if (tooDeep !== undefined && reported.size === 0)
    addProblem(inventory, tooDeep.origin, `groups are nested more than ${maxDepth} levels deep`, 'flatten the groups');
  const rank = (name: string): Rank => [
    name === 'all' ? 0 : (depths.get(name) ?? 1),
    getPriority(inventory, name),
    name,
  ];
  const order = [...members.keys()].toSorted((a, b) => compareRanks(rank(a), rank(b)));
  const ordered = new Map<string, readonly string[]>();
  const listHosts = (group: string): readonly string[] =>
    listByLevel(group, inventory, members.get('ungrouped') ?? new Set());
  return {
    hostsOf: (group) => (members.has(group) ? ordered.getOrInsertComputed(group, () => listHosts(group)) : undefined),
    groupsOf: (host) => order.filter((group) => members.get(group)?.has(host)),
  };
}

/** Ansible lists a group's own hosts, then those of its children, then those of their children, and so on. */
function listByLevel(group: string, inventory: ParsedInventory, ungrouped: ReadonlySet<string>): readonly string[] {
  const { groups } = inventory;
  const found = new Set([group]);
  for (const name of found)
    for (const child of name === 'all' ? listTopLevel(inventory) : (groups.get(name)?.children.keys() ?? []))
      found.add(child);
  const ownHosts = (name: string): readonly string[] => {
    const listed = [...(groups.get(name)?.hosts ?? [])];
    return name === 'ungrouped' ? [...listed.filter((host) => ungrouped.has(host)), ...ungrouped] : listed;
  };
  return [...new Set([...found].flatMap(ownHosts))];
}

/** The children of `all` are those that it lists, and then every group without a parent. */
function listTopLevel({ groups }: ParsedInventory): readonly string[] {
  const nested = new Set([...groups.values()].flatMap(({ children }) => [...children.keys()]));
  const orphans = [...groups.keys()].filter((name) => !nested.has(name));
  return ['ungrouped', ...(groups.get('all')?.children.keys() ?? []), ...orphans];
}

/** Ansible's sort key for groups (`sort_groups` in inventory/helpers.py). */
type Rank = readonly [depth: number, priority: number, name: string];

const compareRanks = (a: Rank, b: Rank): number => a[0] - b[0] || a[1] - b[1] || (a[2] < b[2] ? -1 : 1);

function getPriority({ groups }: ParsedInventory, name: string): number {
  const tree = groups.get(name)?.vars.get(priorityKey);
  const priority = tree?.kind === 'leaf' ? Number(tree.value) : 1;
  return Number.isFinite(priority) ? priority : 1;
}

/** A top-level group has depth 1, and a child is one deeper than its deepest parent. */
function computeDepths({ groups }: ParsedInventory): ReadonlyMap<string, number> {
  const depths = new Map<string, number>([...groups.keys()].map((name) => [name, 1]));
  // The number of rounds is bounded, because depths in a cycle would grow forever.
  for (let round = 0, changed = true; changed && round < maxDepth; round++) {
    changed = false;
    for (const [name, { children }] of groups) {
      if (name === 'all') continue;
      for (const child of children.keys()) {
        const depth = (depths.get(name) ?? 1) + 1;
        if ((depths.get(child) ?? 1) >= depth) continue;
        depths.set(child, depth);
        changed = true;
      }
    }
  }
  return depths;
}
