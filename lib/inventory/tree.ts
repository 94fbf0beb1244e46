import type { Diagnostic } from '../core/errors.ts';
import { isPlainMap } from '../core/objects.ts';

/** The location at which a var is set. */
export interface Origin {
  /** The name to print: `group_vars/all.yaml`, or `-e` for the command line. */
  readonly file: string;
  /** 1-based. Absent if only the file is known. */
  readonly line?: number;
  readonly column?: number;
}

interface TreeNode {
  /** Why Helm and kubectl would read the key of this node differently. */
  readonly goKeyProblem?: Diagnostic;
  /** The node is in one of Ansible's YAML files, where such a key may be a number or boolean. */
  readonly hasUnquotedKey?: true;
}

export interface MapTree extends TreeNode {
  readonly kind: 'map';
  readonly origin: Origin;
  readonly entries: ReadonlyMap<string, VarTree>;
  /** One of the merged files was not decrypted, and may set any var. */
  readonly undecryptedFile?: Origin;
}

export interface ListTree extends TreeNode {
  readonly kind: 'list';
  readonly origin: Origin;
  readonly items: readonly VarTree[];
}

/**
 * A var that needs facts has no value: they are not gathered yet, cannot be gathered, or do not fit its expression.
 * Neither has one that stays `encrypted`.
 */
export type UnknownState = 'pending' | 'unavailable' | 'invalid' | 'encrypted';

export interface LeafTree extends TreeNode {
  readonly kind: 'leaf';
  readonly origin: Origin;
  readonly value: unknown;
  /** The source text of a non-string scalar: `1.30` for the number 1.3. */
  readonly source?: string;
  /** What Helm and kubectl would read, if that is not `value`: false for an unquoted `no`. */
  readonly goValue?: boolean | number;
  /** The environment variable that supplied the value. Such a value is never shown. */
  readonly env?: string;
  /** The path after `!file`. */
  readonly file?: string;
  /** Whether the value alone or its whole file was encrypted. Such a value is never shown. */
  readonly encrypted?: 'value' | 'file';
  /** The encryption is that of ansible-vault. */
  readonly vault?: true;
  /** The text after `!vault`, which is decrypted only if the var is needed. */
  readonly ciphertext?: string;
  /** The text of a scalar without quotes or tag in one of Ansible's YAML files. */
  readonly unquoted?: string;
  /** Why there is no value. It is reported only if the var is needed. */
  readonly problem?: Diagnostic;
  /** With `problem`: the installed Ansible may be able to compute the value. */
  readonly needsAnsible?: true;
  /** With `problem`, for a whole var: the problem is reported only if the var is read. See unknown-vars.ts. */
  readonly unknown?: UnknownState;
  /** The hosts whose facts a pending var needs. */
  readonly factsOf?: readonly string[];
  /** With `encrypted`: one of Ansible's plugins supplied the value, so it may be a secret. */
  readonly fromPlugin?: true;
  /** The tag `!unsafe` states that `{{` in the value is text. */
  readonly unsafe?: true;
}

/** Tests whether the tree contains a value that was encrypted or came from the environment. */
export function isSensitive(tree: VarTree): boolean {
  if (tree.kind === 'leaf') return tree.env !== undefined || tree.encrypted !== undefined;
  return tree.kind === 'list' ? tree.items.some(isSensitive) : [...tree.entries.values()].some(isSensitive);
}

/** Returns a string that was typed into the vars without a tag, and so may be meant as a Jinja expression. */
export const untaggedText = ({ value, env, file, unsafe }: LeafTree): string | undefined =>
  typeof value === 'string' && env === undefined && file === undefined && unsafe === undefined ? value : undefined;

export const isCommandLine = ({ file }: Origin): boolean => /^-e(?: |$)/.test(file);

/** Tests whether the value was given on the command line, which every user of this machine can read. */
export const isCommandLineLiteral = ({ origin, env, file, encrypted }: LeafTree): boolean =>
  isCommandLine(origin) && env === undefined && file === undefined && encrypted === undefined;

/** Vars with their locations. `origin` is the location of the key or list item. */
export type VarTree = MapTree | ListTree | LeafTree;

export type VarPath = readonly (string | number)[];

/** Merges maps recursively. Lists and scalars in `override` replace those in `base`. Every node keeps its origin. */
export function mergeMaps(base: MapTree, override: MapTree): MapTree {
  const entries = new Map(base.entries);
  for (const [key, tree] of override.entries) {
    const existing = entries.get(key);
    entries.set(key, existing?.kind === 'map' && tree.kind === 'map' ? mergeMaps(existing, tree) : tree);
  }
  return { ...override, ...base, entries };
}

/** Returns the items or entries of a node with their keys. A leaf has none. */
export function listChildren(tree: VarTree): readonly (readonly [key: string | number, child: VarTree])[] {
  if (tree.kind === 'leaf') return [];
  return tree.kind === 'list' ? [...tree.items.entries()] : [...tree.entries];
}

/** Returns a copy of a list or map in which `change` has replaced each child. */
export function mapChildren(
  tree: ListTree | MapTree,
  change: (child: VarTree, key: string | number) => VarTree,
): VarTree {
  if (tree.kind === 'list') return { ...tree, items: tree.items.map(change) };
  return { ...tree, entries: new Map([...tree.entries].map(([key, child]) => [key, change(child, key)])) };
}

export const mapLeaves = (tree: VarTree, change: (leaf: LeafTree) => VarTree): VarTree =>
  tree.kind === 'leaf' ? change(tree) : mapChildren(tree, (child) => mapLeaves(child, change));

export const someLeaf = (tree: VarTree, test: (leaf: LeafTree) => boolean): boolean =>
  tree.kind === 'leaf' ? test(tree) : listChildren(tree).some(([, child]) => someLeaf(child, test));

/** Strips the origins, leaving a value that a schema can parse. */
export function toPlainValue(tree: VarTree): unknown {
  if (tree.kind === 'leaf') return tree.value;
  if (tree.kind === 'list') return tree.items.map(toPlainValue);
  return Object.fromEntries([...tree.entries].map(([key, child]) => [key, toPlainValue(child)]));
}

/** Returns the node at `path`, or undefined if it is not set. */
export function treeAt(tree: VarTree, path: VarPath): VarTree | undefined {
  let node: VarTree | undefined = tree;
  for (const key of path) node = node === undefined ? undefined : getChild(node, key);
  return node;
}

/** Returns the origin of `path`, or of its nearest ancestor that is set. */
export function originAt(tree: VarTree, path: VarPath): Origin {
  let node = tree;
  for (const key of path) {
    const child = getChild(node, key);
    if (child === undefined) break;
    node = child;
  }
  return node.origin;
}

/** Converts a plain value to a tree in which every node has the given origin. */
export function toVarTree(value: unknown, origin: Origin): VarTree {
  if (Array.isArray(value)) return { kind: 'list', origin, items: value.map((item) => toVarTree(item, origin)) };
  return isPlainMap(value) ? toMapTree(value, origin) : { kind: 'leaf', origin, value };
}

export function toMapTree(value: Readonly<Record<string, unknown>>, origin: Origin): MapTree {
  const defined = Object.entries(value).filter(([, child]) => child !== undefined);
  return { kind: 'map', origin, entries: new Map(defined.map(([key, child]) => [key, toVarTree(child, origin)])) };
}

/** Formats an origin as `group_vars/all.yaml:12:3`. */
export function formatOrigin({ file, line, column }: Origin): string {
  return [file, line, column].filter((part) => part !== undefined).join(':');
}

function getChild(tree: VarTree, key: string | number): VarTree | undefined {
  if (tree.kind === 'map') return tree.entries.get(String(key));
  return tree.kind === 'list' ? tree.items[Number(key)] : undefined;
}
