// Converts values between konverge and the installed Ansible.

import { ipFamily } from '../../core/ip.ts';
import { revealAll } from '../../core/objects.ts';
import {
  isSensitive,
  type LeafTree,
  mapChildren,
  mapLeaves,
  someLeaf,
  treeAt,
  untaggedText,
  type VarTree,
} from '../../inventory/tree.ts';
import { isConnectionVar, isPasswordVar } from '../connection-vars.ts';
import { hasSameValue } from '../evaluate-vars.ts';
import type { ParsedInventory } from '../parsed-inventory.ts';
import type { Layer } from '../vars-files.ts';
import { readAnsibleKey, readAnsibleScalar } from '../yaml-scalars.ts';

/** Writes unevaluated vars as YAML, with the tags and types that they have in their files. */
export function toYaml(layer: Layer): string {
  const entries = [...layer].map(([key, tree]) => {
    const isTyped = tree.hasUnquotedKey === true && readAnsibleKey(key) !== key;
    return `? ${isTyped ? key : JSON.stringify(key)} : ${formatValue(tree)}`;
  });
  return `{ ${entries.join(', ')} }`;
}

function formatValue(tree: VarTree): string {
  if (tree.kind === 'map') return toYaml(tree.entries);
  if (tree.kind === 'list') return `[${tree.items.map(formatValue).join(', ')}]`;
  const { ciphertext, unquoted, problem } = tree;
  if (ciphertext !== undefined) return `!vault ${JSON.stringify(ciphertext)}`;
  // A var without a known value must fail the expressions that use it, even with `default`.
  if (problem !== undefined) return '"{{ 1 / 0 }}"';
  const value = revealAll(tree.value);
  if (unquoted !== undefined && value !== null) {
    const scalar = readAnsibleScalar(unquoted);
    return typeof scalar === 'string' ? JSON.stringify(scalar) : unquoted;
  }
  const json = JSON.stringify(value ?? null);
  return typeof value === 'string' && untaggedText(tree) === undefined ? `!unsafe ${json}` : json;
}

/** Keeps each part of `own` that has Ansible's value, with its line and its protection. */
export function preferOwn(theirs: VarTree, own: VarTree | undefined): VarTree {
  if (own === undefined) return theirs;
  if (theirs.kind !== 'leaf') return mapChildren(theirs, (child, key) => preferOwn(child, treeAt(own, [key])));
  return own.kind === 'leaf' && own.value !== undefined && hasSameValue(theirs, own) ? own : theirs;
}

/** With AWS Systems Manager, the id of an instance is its address. */
const isAddress = (text: string): boolean => ipFamily(text) !== undefined || /^i-[\da-f]{8,17}$/.test(text);

/**
 * Marks a var from Ansible as possibly secret. Addresses, names and logins are not, because messages need them. Nor is
 * a value that is plain text in `stored`, the definitions of the var in files, or a part of the plain `inputs` of its expression.
 */
export function protect(
  name: string,
  tree: VarTree,
  { hosts, groups }: ParsedInventory,
  stored: readonly VarTree[] = [],
  inputs: readonly LeafTree[] = [],
): VarTree {
  if (isConnectionVar(name) && !isPasswordVar(name)) return tree;
  const isPublic = ({ value }: LeafTree): boolean =>
    (typeof value === 'string' && (hosts.has(value) || groups.has(value) || isAddress(value))) ||
    inputs.some((input) => String(input.value).includes(String(value))) ||
    stored.some((own) => someLeaf(own, (leaf) => leaf.value === value && !isSensitive(leaf)));
  return mapLeaves(tree, (leaf) => (isPublic(leaf) ? leaf : { ...leaf, encrypted: 'file', fromPlugin: true }));
}
