import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inventoryError, type LocatedProblem } from '../inventory/problems.ts';
import type { MapTree } from '../inventory/tree.ts';
import type { InventoryDefinition, InventorySource, VarsSource } from '../inventory/types.ts';
import { keptVars, leftOutNotes, outOfTheWay } from './ignored-vars.ts';
import { type Naming, survey } from './read-inventory.ts';
import { unreadable } from './unreadable.ts';

/**
 * Hosts, groups and vars of an Ansible inventory (INI or YAML, with `group_vars` and `host_vars` beside it). `groups` says
 * which of its groups is which of the playbook's; hosts in none of these are left out. A path is relative to the working
 * directory. The file is read at once, nothing is contacted. @throws BadInput with every problem, each with file and line
 */
export function fromAnsible<V, const Group extends string>(
  file: string | URL,
  {
    groups,
    vars,
  }: { readonly groups: { readonly [G in Group]: string | readonly string[] }; readonly vars: VarsSource<V> },
): InventoryDefinition<Group, V> {
  return read(file instanceof URL ? fileURLToPath(file) : resolve(file), vars, { given: groups });
}

/** The same with the groups recognised by their names: our own in any spelling, and Kubespray's; `optional` may be missing. */
export function detectAnsibleInventory<Group extends string, V>(
  file: string,
  { groups, vars }: Pick<InventoryDefinition<Group, V>, 'groups' | 'vars'>,
  optional: readonly string[] = [],
): InventoryDefinition<Group, V> {
  return read(file, vars, { wanted: Object.keys(groups), optional });
}

function read<Group extends string, V>(
  path: string,
  vars: VarsSource<V>,
  naming: Naming,
): InventoryDefinition<Group, V> {
  const { file, hosts, groups, layers, originOf, notes, ...found } = survey(path, naming);
  const names = Object.keys(hosts);
  const varsOf = (host: string, without?: string): MapTree => ({
    kind: 'map',
    origin: originOf(host),
    entries: keptVars(layers.of(host, without), vars.schema),
  });
  const problems = [...found.problems, ...names.flatMap((host) => unreadableIn(varsOf(host), host))];
  if (problems.length > 0) throw inventoryError(problems, names.length);
  const source: InventorySource = {
    places: { file: { file }, of: originOf },
    notes: ({ folder, valueAt }) => {
      const theirs = { hosts: names, varsOf: (host: string) => layers.of(host, folder), schema: vars.schema };
      return [...notes, ...layers.stray(folder), ...leftOutNotes({ ...theirs, file: { file }, valueAt })];
    },
    outOfTheWay,
    varsOf,
  };
  return withGroups<Group, V>({ vars, hosts, source }, groups);
}

// The groups are those that were asked for, and more, which `--limit` knows.
function withGroups<Group extends string, V>(
  rest: Omit<InventoryDefinition<Group, V>, 'groups'>,
  groups: Readonly<Record<string, readonly string[]>>,
): InventoryDefinition<Group, V> {
  return { ...rest, groups };
}

function unreadableIn({ entries }: MapTree, host: string): readonly LocatedProblem[] {
  return [...entries].flatMap(([name, tree]) => {
    const wrong = unreadable(tree);
    return wrong === undefined ? [] : [{ ...wrong, path: [name], host }];
  });
}
