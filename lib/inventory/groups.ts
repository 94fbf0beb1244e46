import type { Diagnostic } from '../core/errors.ts';
import { didYouMean } from '../core/suggest.ts';
import type { InventoryLocations } from './locations.ts';
import type { LocatedProblem } from './problems.ts';
import type { InventoryDefinition } from './types.ts';

export const groupNamePattern = /^[A-Za-z][A-Za-z0-9_-]*$/;

export interface ResolvedGroups<G extends string> {
  /** The hosts of each group, including those of its child groups. The keys are in rising order of var precedence. */
  readonly groups: ReadonlyMap<G, readonly string[]>;
  readonly problems: readonly LocatedProblem[];
}

/** Expands groups of groups. Groups keep the order of the definition, except that each follows the groups that contain it. */
export function resolveGroups<G extends string>(
  definition: Pick<InventoryDefinition<G>, 'hosts' | 'groups' | 'source'>,
  locations: InventoryLocations,
): ResolvedGroups<G> {
  const members = new Map<string, readonly string[]>(Object.entries(definition.groups));
  const hosts = new Set(Object.keys(definition.hosts));
  const isGroup = (name: string): boolean => members.has(name) && !hosts.has(name);
  const listMembers = (group: string): ReadonlySet<string> => {
    // A Set also iterates over what is added during the loop, and visits each name once, even in a cycle.
    const found = new Set(members.get(group));
    for (const name of found) if (isGroup(name)) for (const member of members.get(name) ?? []) found.add(member);
    return found;
  };
  const names: G[] = [];
  for (const group in definition.groups) names.push(group);
  const nested = new Map(names.map((group) => [group, listMembers(group)]));
  const ordered = new Set<G>();
  const visited = new Set<G>();
  const addAfterParents = (group: G): void => {
    if (visited.has(group)) return;
    visited.add(group);
    if (isGroup(group)) for (const [parent, found] of nested) if (found.has(group)) addAfterParents(parent);
    ordered.add(group);
  };
  for (const group of names) addAfterParents(group);
  // In an Ansible repository, the names are Ansible's.
  const isValidName = (name: string): boolean =>
    definition.source?.repository !== undefined || groupNamePattern.test(name);
  const problems = [...nested].flatMap(([group, found]) =>
    [...checkGroup(group, members, hosts, isGroup(group) && found.has(group), isValidName(group))].map(
      (diagnostic) => ({
        origin: locations.find(group),
        path: [],
        ...diagnostic,
      }),
    ),
  );
  const hostsOf = (group: G): readonly string[] => [...(nested.get(group) ?? [])].filter((name) => !isGroup(name));
  return { groups: new Map([...ordered].map((group) => [group, hostsOf(group)])), problems };
}

function* checkGroup(
  group: string,
  groups: ReadonlyMap<string, readonly string[]>,
  hosts: ReadonlySet<string>,
  containsItself: boolean,
  hasValidName: boolean,
): Iterable<Diagnostic> {
  if (group === 'all') yield { message: "the group 'all' is built in and cannot be defined", fix: 'remove it' };
  else if (!hasValidName) yield { message: `'${group}' is not a valid group name`, fix: 'use letters and digits' };
  // The name is unambiguous if the group has only that host.
  if (hosts.has(group) && groups.get(group)?.join() !== group)
    yield { message: `'${group}' is both a host and a group`, fix: 'rename one of them' };
  if (containsItself)
    yield { message: `group ${group} contains itself`, fix: 'remove it from its own members, or from a child group' };
  const seen = new Set<string>();
  for (const member of groups.get(group) ?? []) {
    if (!hosts.has(member) && !groups.has(member)) {
      const otherGroups = [...groups.keys()].filter((name) => name !== group);
      const fix = didYouMean(member, [...hosts, ...otherGroups]) ?? 'add it to hosts, or remove it from the group';
      yield { message: `group ${group}: unknown host '${member}'`, fix };
    } else if (seen.has(member)) yield { message: `group ${group} lists ${member} twice`, fix: 'remove the duplicate' };
    seen.add(member);
  }
}
