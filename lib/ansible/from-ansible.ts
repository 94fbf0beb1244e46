import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inventoryError, type LocatedProblem } from '../inventory/problems.ts';
import type { MapTree } from '../inventory/tree.ts';
import type { InventoryDefinition, InventorySource, VarsSource } from '../inventory/types.ts';
import { describeIgnoredVars, ignoreHint, selectKonvergeVars } from './ignored-vars.ts';
import { findUnsupportedValue } from './jinja.ts';
import { type AnsibleInventory, readAnsibleInventory } from './read-inventory.ts';

/**
 * Reads hosts, groups and vars from an Ansible inventory (INI or YAML, with `group_vars` and `host_vars` next to it).
 * `groups` maps each playbook group to Ansible groups; hosts in none of them are ignored. A relative path is resolved
 * against the working directory. The file is read immediately, and no host is contacted.
 * @throws BadInput listing every problem with its file and line
 */
export function fromAnsible<V, const Group extends string>(
  file: string | URL,
  {
    groups,
    vars,
  }: { readonly groups: { readonly [G in Group]: string | readonly string[] }; readonly vars: VarsSource<V> },
): InventoryDefinition<Group, V> {
  const entries = Object.entries<string | readonly string[]>(groups);
  const mapping = new Map(entries.map(([name, sources]) => [name, [sources].flat()]));
  return toDefinition(readAnsibleInventory(file instanceof URL ? fileURLToPath(file) : resolve(file), mapping), vars);
}

/** Like `fromAnsible`, but detects groups by their konverge or Kubespray names. Groups in `optional` may be missing. */
export function detectAnsibleInventory<Group extends string, V>(
  file: string,
  { groups, vars }: Pick<InventoryDefinition<Group, V>, 'groups' | 'vars'>,
  optional: readonly string[] = [],
): InventoryDefinition<Group, V> {
  return toDefinition(readAnsibleInventory(file, { required: Object.keys(groups), optional }), vars);
}

function toDefinition<V>(inventory: AnsibleInventory, vars: VarsSource<V>): InventoryDefinition<string, V> {
  const { file, hosts, groups, locate, notes } = inventory;
  const names = Object.keys(hosts);
  const hostVars = (host: string, skipFolder?: string): MapTree => ({
    kind: 'map',
    origin: locate(host),
    entries: selectKonvergeVars(inventory.vars.forHost(host, skipFolder), vars.schema),
  });
  const problems = [...inventory.problems, ...names.flatMap((host) => findUnsupportedVars(hostVars(host), host))];
  if (problems.length > 0) throw inventoryError(problems, names.length);
  const source: InventorySource = {
    locations: { file: { file }, find: locate },
    notes: (loaded) => [
      ...notes,
      ...inventory.vars.findUnmatchedFiles(loaded.folder),
      ...describeIgnoredVars(inventory, vars.schema, loaded),
    ],
    ignoreHint,
    hostVars,
  };
  return { vars, hosts, groups, source };
}

function findUnsupportedVars({ entries }: MapTree, host: string): readonly LocatedProblem[] {
  return [...entries].flatMap(([name, tree]) => {
    const problem = findUnsupportedValue(tree);
    return problem === undefined ? [] : [{ ...problem, path: [name], host }];
  });
}
