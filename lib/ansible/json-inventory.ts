// The JSON that inventory scripts and `ansible-inventory --list` print.

import { type MapTree, mapChildren, type Origin, treeAt, type VarTree } from '../inventory/tree.ts';
import { addHost, addProblem, getOrAddGroup, type ParsedInventory, type Vars } from './parsed-inventory.ts';

/** Adds the groups and hosts. `askForHost` supplies the vars of a host if there is no `_meta.hostvars`. */
export function addJsonInventory(
  tree: MapTree,
  inventory: ParsedInventory,
  askForHost: (name: string) => VarTree | undefined = () => undefined,
): void {
  const hostVars = treeAt(tree, ['_meta', 'hostvars']);
  for (const [name, data] of tree.entries) {
    if (name === '_meta') continue;
    const group = getOrAddGroup(inventory, name, data.origin);
    const sections = readSections(name, data);
    for (const [host, origin] of readNames(sections.get('hosts'), `hosts of ${name}`, inventory)) {
      const vars = hostVars === undefined ? askForHost(host) : treeAt(hostVars, [host]);
      addHost(inventory, group, host, readVars(vars, host, inventory), origin);
    }
    for (const [key, value] of readVars(sections.get('vars'), name, inventory)) group.vars.set(key, value);
    for (const [child, origin] of readNames(sections.get('children'), `children of ${name}`, inventory)) {
      getOrAddGroup(inventory, child, origin);
      group.children.set(child, origin);
    }
  }
}

/** A list is short for `hosts`. A map without any section holds the vars of one host with the name of the group. */
function readSections(name: string, data: VarTree): MapTree['entries'] {
  if (data.kind !== 'map') return new Map([['hosts', data]]);
  if (['hosts', 'vars', 'children'].some((key) => data.entries.has(key))) return data.entries;
  const { origin } = data;
  const hosts: VarTree = { kind: 'list', origin, items: [{ kind: 'leaf', origin, value: name }] };
  return new Map(Object.entries({ hosts, vars: data }));
}

function readNames(
  tree: VarTree | undefined,
  subject: string,
  inventory: ParsedInventory,
): readonly (readonly [string, Origin])[] {
  const items = tree?.kind === 'list' ? tree.items.map(decodeTags) : [];
  const names = items.flatMap((item) =>
    item.kind === 'leaf' && typeof item.value === 'string' ? [[item.value, item.origin] as const] : [],
  );
  if (tree !== undefined && (tree.kind !== 'list' || names.length < items.length))
    addProblem(inventory, tree.origin, `${subject} must be a list of names`, 'write it as ["a", "b"]');
  return names;
}

function readVars(tree: VarTree | undefined, owner: string, inventory: ParsedInventory): Vars {
  const decoded = tree && decodeTags(tree);
  if (decoded?.kind === 'map') return new Map(decoded.entries);
  if (tree !== undefined)
    addProblem(inventory, tree.origin, `vars of ${owner} must be a map`, 'write it as {"name": "value"}');
  return new Map();
}

/** JSON has no tags, so `!vault` and `!unsafe` are maps with a special key. */
function decodeTags(tree: VarTree): VarTree {
  if (tree.kind === 'leaf') return tree;
  const vault = treeAt(tree, ['__ansible_vault']);
  const unsafe = treeAt(tree, ['__ansible_unsafe']);
  if (vault?.kind === 'leaf') return { ...vault, value: undefined, vault: true, ciphertext: String(vault.value) };
  return unsafe?.kind === 'leaf' ? { ...unsafe, unsafe: true } : mapChildren(tree, decodeTags);
}
