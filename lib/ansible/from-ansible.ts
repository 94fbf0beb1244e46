import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type PlaintextLookup, withDecryption } from '../inventory/decryption.ts';
import { schemaOfAnyHost } from '../inventory/group-schemas.ts';
import { inventoryError, type LocatedProblem } from '../inventory/problems.ts';
import type { MapTree } from '../inventory/tree.ts';
import type { InventoryDefinition, InventorySource, VarsSource } from '../inventory/types.ts';
import { getInventoryConventions } from './conventions.ts';
import type { GroupMapping, GroupRequirements } from './groups.ts';
import { describeIgnoredVars, ignoreHint, selectKonvergeVars } from './ignored-vars.ts';
import { findUnsupportedValue } from './jinja.ts';
import { readAnsibleInventory } from './read-inventory.ts';

/**
 * Reads hosts, groups and vars from an Ansible inventory (INI or YAML, with `group_vars` and `host_vars` next to it).
 * `groups` maps each playbook group to Ansible groups; hosts in none of them are ignored. A relative path is resolved
 * against the working directory. The file is read immediately, and no host is contacted.
 * @throws BadInput listing every problem with its file and line
 */
export function fromAnsible<V, const Group extends string, M = unknown>(
  file: string | URL,
  {
    groups,
    vars,
  }: { readonly groups: { readonly [G in Group]: string | readonly string[] }; readonly vars: VarsSource<V, M> },
): InventoryDefinition<Group, V, M> {
  const entries = Object.entries<string | readonly string[]>(groups);
  const mapping = new Map(entries.map(([name, sources]) => [name, [sources].flat()]));
  return { vars, ...readBeforeDecryption(file instanceof URL ? fileURLToPath(file) : resolve(file), mapping, vars) };
}

/**
 * Like `fromAnsible`, but detects groups by their names and aliases. Groups in `optional` may be missing,
 * and so may a group of groups, which keeps its child groups.
 */
export function detectAnsibleInventory<Group extends string, V>(
  file: string,
  { groups, vars }: Pick<InventoryDefinition<Group, V>, 'groups' | 'vars'>,
  optional: readonly string[] = [],
): InventoryDefinition<Group, V> {
  const names = Object.keys(groups);
  const parents = Object.entries<readonly string[]>(groups)
    .map(([name, members]) => [name, members.filter((member) => names.includes(member))] as const)
    .filter(([, children]) => children.length > 0);
  const parentNames = parents.map(([name]) => name);
  const required = names.filter((name) => !parentNames.includes(name));
  const inventory = readBeforeDecryption(file, { required, optional: [...optional, ...parentNames] }, vars);
  const nested = parents.map(([name, children]) => [name, [...children, ...(inventory.groups[name] ?? [])]] as const);
  const allGroups: Contents['groups'] = { ...inventory.groups, ...Object.fromEntries(nested) };
  return { vars, ...inventory, groups: allGroups };
}

type Contents = Required<Omit<InventoryDefinition, 'vars'>>;

/** Decryption is asynchronous, so `loadInventory` reads an inventory with encrypted vars again. */
function readBeforeDecryption(
  path: string,
  selection: GroupMapping | GroupRequirements,
  vars: VarsSource<unknown>,
): Contents {
  const ciphertexts: Buffer[] = [];
  const contents = read(path, selection, vars, (age) => void ciphertexts.push(age));
  if (ciphertexts.length === 0) return contents;
  const decrypted: InventorySource['decrypted'] = async (decryptor) => {
    const { hosts, source } = await withDecryption(decryptor, (decrypt) => read(path, selection, vars, decrypt));
    return { hosts, source };
  };
  return { ...contents, source: { ...contents.source, decrypted } };
}

function read(
  path: string,
  selection: GroupMapping | GroupRequirements,
  vars: VarsSource<unknown>,
  decrypt: PlaintextLookup,
): Contents {
  const conventions = getInventoryConventions();
  const inventory = readAnsibleInventory(path, selection, conventions, decrypt);
  const { file, hosts, groups, locate, notes } = inventory;
  const schema = schemaOfAnyHost(vars);
  const names = Object.keys(hosts);
  const hostVars = (host: string, skipFolder?: string): MapTree => ({
    kind: 'map',
    origin: locate(host),
    entries: selectKonvergeVars(inventory.vars.forHost(host, skipFolder), schema),
  });
  const problems = [...inventory.problems, ...names.flatMap((host) => findUnsupportedVars(hostVars(host), host))];
  if (problems.length > 0) throw inventoryError(problems, names.length);
  const source: InventorySource = {
    locations: { file: { file }, find: locate },
    folder: dirname(path),
    notes: (loaded) => [
      ...notes,
      ...inventory.vars.findUnmatchedFiles(loaded.folder),
      ...describeIgnoredVars(inventory, schema, loaded, conventions),
    ],
    ignoreHint,
    hostVars,
  };
  return { hosts, groups, source };
}

function findUnsupportedVars({ entries }: MapTree, host: string): readonly LocatedProblem[] {
  return [...entries].flatMap(([name, tree]) => {
    const problem = findUnsupportedValue(tree);
    return problem === undefined ? [] : [{ ...problem, path: [name], host }];
  });
}
