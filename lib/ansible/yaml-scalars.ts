// Ansible parses YAML 1.1 with PyYAML, which gives some unquoted scalars another meaning than YAML 1.2.

import type { LocatedNote } from '../inventory/problems.ts';
import { keysAt } from '../inventory/schema-paths.ts';
import { formatOrigin, type LeafTree, mapChildren, type VarPath, type VarTree } from '../inventory/tree.ts';

const integer = /^(?:0b[01_]+|0x[\da-fA-F_]+|0[0-7_]*|[1-9][\d_]*(?::[0-5]?\d)*)$/;
const float = /^(?:[-+]?\d[\d_]*\.[\d_]*|\.\d[\d_]*)(?:[eE][-+]\d+)?$|^[-+]?\d[\d_]*(?::[0-5]?\d)+\.[\d_]*$/;

export function readAnsibleScalar(text: string): boolean | number | string {
  if (/^(?:[yY]es|YES|[oO]n|ON|[tT]rue|TRUE)$/.test(text)) return true;
  if (/^(?:[nN]o|NO|[oO]ff|OFF|[fF]alse|FALSE)$/.test(text)) return false;
  const unsigned = text.replace(/^[-+]/, '');
  if (!integer.test(unsigned) && !float.test(text)) return text;
  const parts = unsigned
    .replaceAll('_', '')
    .replace(/^0(?=\d+$)/, '0o')
    .split(':');
  const number = parts.reduce((sum, part) => sum * 60 + Number(part), 0);
  return text.startsWith('-') ? 0 - number : number;
}

/** Gives a scalar the value that it has in Ansible: true for `yes`, 420 for `0644`, and a string for `1e3`. */
export function asAnsibleScalar(leaf: LeafTree): LeafTree {
  const { unquoted } = leaf;
  if (unquoted === undefined || leaf.value === null || /^[-+]?\.(?:inf|nan)$/i.test(unquoted)) return leaf;
  const value = readAnsibleScalar(unquoted);
  const { source: _source, goValue: _goValue, ...rest } = leaf;
  return value === leaf.value ? leaf : { ...rest, value };
}

export const readAnsibleKey = (text: string): boolean | number | string | null =>
  /^(?:~|[nN]ull|NULL)$/.test(text) ? null : readAnsibleScalar(text);

/**
 * Gives the scalars and keys of a var the values that they have in Ansible. A key is named as in Ansible's JSON: `on` is
 * 'true' and `0644` is '420', with a note. One that the schema declares as it is written stays. Two keys with one name
 * are a problem, because an entry would be lost.
 */
export function asAnsibleValue(
  tree: VarTree,
  path: VarPath,
  context: { readonly schema: unknown; readonly notes: LocatedNote[] },
): VarTree {
  if (tree.kind === 'leaf') return asAnsibleScalar(tree);
  const convert = (child: VarTree, key: string | number): VarTree => asAnsibleValue(child, [...path, key], context);
  if (tree.kind === 'list') return mapChildren(tree, convert);
  const convertKey = (key: string, { origin }: VarTree): string => {
    const value = readAnsibleKey(key);
    const isFloat = typeof value === 'number' && key.includes('.') && Number.isInteger(value);
    const name = isFloat ? value.toFixed(1) : String(value);
    if (name === key || /^[1-9]\d*$/.test(key)) return key;
    const isDeclared = keysAt(context.schema, path)?.includes(key) === true;
    const note = { origin, path: [...path, key], message: `Ansible reads this key as ${name}`, fix: 'quote it' };
    const renamed = { message: `this key is read as ${name}, as in Ansible`, fix: `quote it, or write ${name}` };
    context.notes.push(isDeclared ? note : { ...note, ...renamed, isFault: true });
    return isDeclared ? key : name;
  };
  const entries = new Map<string, VarTree>();
  for (const [key, child] of tree.entries) {
    const name = child.hasUnquotedKey ? convertKey(key, child) : key;
    const earlier = entries.get(name);
    entries.set(name, earlier === undefined ? convert(child, key) : refuseCollision(name, child, earlier));
  }
  return { ...tree, entries };
}

function refuseCollision(name: string, { origin }: VarTree, earlier: VarTree): LeafTree {
  const message = `this key and the one at ${formatOrigin(earlier.origin)} are both read as ${name}, so one entry would be lost`;
  return { kind: 'leaf', origin, value: undefined, problem: { message, fix: 'quote both keys' } };
}
