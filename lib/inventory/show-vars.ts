import { isPlainMap } from '../core/objects.ts';
import { redact } from '../core/secret.ts';
import { formatOrigin, isSensitive, originAt, treeAt, type VarPath, type VarTree } from './tree.ts';
import { listUnknownNames, omitUnknownVars, stateOf } from './unknown-vars.ts';

export interface ShownVar {
  /** A dotted path, such as `sysctl.net.ipv4.ip_forward`. */
  readonly path: string;
  /** The value as JSON, with secrets masked. */
  readonly value: string;
  /** A location such as `group_vars/all.yaml:12:3`, or `default` if the var is not set. */
  readonly origin: string;
}

/** Lists every leaf of the parsed vars. A list counts as one leaf. */
export function listVars(vars: unknown, tree: VarTree): readonly ShownVar[] {
  const unknown = (tree.kind === 'map' ? listUnknownNames(tree) : []).map((path) => ({
    path,
    value: stateOf(treeAt(tree, [path])) === 'encrypted' ? '(not decrypted)' : '(needs facts)',
    origin: formatOrigin(originAt(tree, [path])),
  }));
  const known = listLeaves(omitUnknownVars(vars), []).map(([path, value]) => {
    const node = treeAt(tree, path);
    // Encrypted and `!env` values are masked even if the schema does not mark them as secrets.
    const isMasked = node !== undefined && isSensitive(node);
    const text = isMasked ? '"•••••"' : redact(JSON.stringify(value) ?? 'undefined');
    return { path: path.join('.'), value: text, origin: node === undefined ? 'default' : describeOrigin(node) };
  });
  return [...known, ...unknown];
}

function describeOrigin(node: VarTree): string {
  const location = formatOrigin(node.origin);
  if (node.kind !== 'leaf') return location;
  if (node.env !== undefined) return `${location} (!env ${node.env})`;
  if (node.file !== undefined) return `${location} (!file ${node.file})`;
  if (node.fromPlugin === true) return `${location} (resolved by Ansible)`;
  if (node.vault === true) return `${location} (ansible-vault)`;
  if (node.encrypted !== undefined) return `${location} (${node.encrypted === 'value' ? '!age' : 'encrypted file'})`;
  return location;
}

function listLeaves(value: unknown, path: VarPath): readonly (readonly [VarPath, unknown])[] {
  const entries = isPlainMap(value) ? Object.entries(value) : [];
  if (entries.length === 0 && path.length > 0) return [[path, value]];
  return entries.flatMap(([key, child]) => listLeaves(child, [...path, key]));
}
