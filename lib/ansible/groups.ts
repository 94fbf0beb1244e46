import { badInput } from '../core/errors.ts';
import { didYouMean } from '../core/suggest.ts';
import { groupNamePattern } from '../inventory/groups.ts';
import { isBuiltIn, type Membership } from './membership.ts';
import type { ParsedInventory } from './parsed-inventory.ts';

/** The hosts of each playbook group. */
export type GroupHosts = Readonly<Record<string, readonly string[]>>;

/** Maps each playbook group to the Ansible groups that supply its hosts. */
export type GroupMapping = ReadonlyMap<string, readonly string[]>;

/** Playbook groups that are to be detected by name. */
export interface GroupRequirements {
  readonly required: readonly string[];
  readonly optional: readonly string[];
}

/** How the inventories of another tool name and arrange their groups. */
export interface GroupConventions {
  /** Returns the tool's names for a playbook group. */
  readonly listGroupAliases: (name: string) => readonly string[];
  /** Adds the groups that the tool creates at run time. Returns true if anything was added. */
  readonly addDynamicGroups: (inventory: ParsedInventory, membership: Membership) => boolean;
  /** Resolves overlaps between groups that were detected by name. */
  readonly separateGroups: (inventory: ParsedInventory, groups: GroupHosts) => GroupHosts;
}

const normalize = (name: string): string => name.replaceAll(/[-_]/g, '').toLowerCase();

/**
 * Matches playbook groups to Ansible groups that have one of their aliases or the same name in any spelling
 * (`control_plane`). An optional group without a match is omitted.
 * @throws BadInput if a required group has no match; the fix shows a module that maps the groups explicitly
 */
export function detectGroups(
  { required, optional }: GroupRequirements,
  available: readonly string[],
  file: string,
  listAliases: (name: string) => readonly string[],
): GroupMapping {
  const findMatches = (name: string): readonly string[] =>
    available.filter((group) => normalize(group) === normalize(name) || listAliases(name).includes(group));
  const names = [...required, ...optional.filter((name) => !required.includes(name) && findMatches(name).length > 0)];
  const mapping = new Map(names.map((name) => [name, findMatches(name)]));
  const missing = required.filter((name) => mapping.get(name)?.length === 0);
  if (missing.length === 0) return mapping;
  const defined = available.filter((name) => !isBuiltIn(name)).join(', ') || 'none';
  const entries = required.map((name) => `${name}: '${mapping.get(name)?.join("', '") || 'GROUP_NAME'}'`);
  throw badInput(`${file}: no group matches ${missing.join(' or ')}; found ${defined}`, {
    fix: [
      'map the groups in a file next to hosts.ts, and pass that file to --inventory instead:',
      "import { inventory as base } from './hosts.ts';",
      "import { fromAnsible } from 'konverge';",
      `export const inventory = fromAnsible('${file}', {`,
      `  groups: { ${entries.join(', ')} },`,
      '  vars: base.vars,',
      '});',
    ].join('\n'),
  });
}

/** Validates a mapping that the user wrote. @throws BadInput if it names an unknown Ansible group */
export function checkGroupMapping(mapping: GroupMapping, available: readonly string[], file: string): GroupMapping {
  const unknown = [...mapping.values()].flat().find((name) => !available.includes(name));
  if (unknown === undefined) return mapping;
  const fix = didYouMean(unknown, available) ?? `use one of ${available.join(', ')}`;
  throw badInput(`${file} has no group '${unknown}'`, { fix });
}

/**
 * Assigns hosts to the playbook's groups, and returns them in group order. Hosts in none of these groups are dropped,
 * so that `all` never includes a bastion or a file server. Other Ansible groups are kept for `--limit`.
 */
export function assignHosts(
  inventory: ParsedInventory,
  membership: Membership,
  mapping: GroupMapping,
  separateGroups: GroupConventions['separateGroups'] = (_, groups) => groups,
): { readonly hosts: readonly string[]; readonly groups: GroupHosts } {
  const mapped = Object.fromEntries([...mapping].map(([name, sources]) => [name, listHosts(membership, sources)]));
  const groups = separateGroups(inventory, mapped);
  const hosts = [...new Set(Object.values(groups).flat())];
  const selected = new Set(hosts);
  const dropped = [...inventory.hosts.keys()].filter((host) => !selected.has(host));
  addHostsNote(inventory, `ignored hosts that are in none of ${[...mapping.keys()].join(', ')}`, dropped);
  const others = listOtherGroups(inventory, membership, mapping, selected).filter(([name]) =>
    groupNamePattern.test(name),
  );
  return { hosts, groups: { ...groups, ...Object.fromEntries(others) } };
}

/** Assigns `hosts` to the playbook's groups. A missing group is empty, because a dynamic inventory omits empty groups. */
export function assignAllHosts(
  inventory: ParsedInventory,
  membership: Membership,
  mapping: GroupMapping,
  hosts: ReadonlySet<string>,
): GroupHosts {
  const mapped = [...mapping].map(
    ([name, sources]) => [name, listHosts(membership, sources).filter((host) => hosts.has(host))] as const,
  );
  return Object.fromEntries([...mapped, ...listOtherGroups(inventory, membership, mapping, hosts)]);
}

/** Returns the playbook groups of a host in a repository. */
export function listGroupsOf(host: string, membership: Membership, mapping: GroupMapping): readonly string[] {
  const groups = membership.groupsOf(host);
  const mapped = [...mapping].filter(([, sources]) => sources.some((source) => groups.includes(source)));
  return [...mapped.map(([name]) => name), ...groups.filter((name) => !mapping.has(name) && !isBuiltIn(name))];
}

const listHosts = (membership: Membership, groups: readonly string[]): readonly string[] => [
  ...new Set(groups.flatMap((group) => membership.hostsOf(group) ?? [])),
];

function listOtherGroups(
  inventory: ParsedInventory,
  membership: Membership,
  mapping: GroupMapping,
  hosts: ReadonlySet<string>,
): readonly (readonly [string, readonly string[]])[] {
  const groups = [...inventory.groups.keys()]
    .filter((name) => !mapping.has(name) && !isBuiltIn(name) && !hosts.has(name))
    .map((name) => [name, listHosts(membership, [name]).filter((host) => hosts.has(host))] as const);
  return groups.filter(([, members]) => members.length > 0);
}

export function addHostsNote({ hosts, notes }: ParsedInventory, message: string, names: readonly string[]): void {
  if (names[0] === undefined) return;
  const origin = hosts.get(names[0])?.origin ?? { file: '' };
  notes.push({ origin, path: [], message: `${message}: ${names.join(', ')}` });
}
