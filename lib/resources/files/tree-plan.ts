// Compares the source of a `tree` with the host. Pure.

import { posix } from 'node:path';
import type { LocalEntry } from '../../local/local-tree.ts';
import { systemDirectories } from '../../schema/system-directories.ts';
import type { Change } from '../contract.ts';
import {
  type DeclaredOwnership,
  type EffectiveOwnership,
  effectiveOwnership,
  existing,
  withExecutable,
} from './effective-ownership.ts';
import { type Ownership, type OwnershipOptions, ownershipChanges, withSearchBits } from './ownership.ts';
import { describeType } from './path-probe.ts';
import { stagingName } from './staging.ts';
import { fromByteString, toByteString } from './text-lines.ts';
import { nodeAt, type TreeNode, type TreeState } from './tree-probe.ts';
import type { TreeSteps } from './tree-undo.ts';

export interface DesiredTree {
  readonly dest: string;
  readonly entries: readonly LocalEntry[];
  /** What a new file gets. */
  readonly files: Ownership;
  /** The attributes of files that the author has named. */
  readonly named: OwnershipOptions;
  readonly newDirectories: Ownership;
  /** Only what was asked for: a default must not open up a directory that is already there. */
  readonly existingDirectories: OwnershipOptions;
  readonly unprivilegedUid?: string | undefined;
  readonly prune: boolean;
  readonly isExcluded: (path: string) => boolean;
}

export interface TreePlan extends TreeSteps {
  readonly changes: readonly Change[];
  /** The paths that have the wrong type and may not be removed. */
  readonly conflicts: readonly string[];
}

export type LocalFileEntry = Extract<LocalEntry, { readonly type: 'file' }>;

export function declaredOwnership({ isExecutable }: LocalFileEntry, { files, named }: DesiredTree): DeclaredOwnership {
  const defaultMode = isExecutable ? withSearchBits(files.mode) : files.mode;
  return { ...named, mode: named.mode === undefined ? undefined : defaultMode, defaultMode };
}

/** Returns the attributes with which an entry is sent. */
export function ownershipOf(entry: LocalEntry, node: TreeNode | undefined, desired: DesiredTree): EffectiveOwnership {
  if (entry.type !== 'file') return { mode: entry.type === 'directory' ? desired.newDirectories.mode : 0o777 };
  const effective = effectiveOwnership(declaredOwnership(entry, desired), desired, existing(node, 'file'));
  return {
    ...effective,
    mode: desired.named.mode === undefined ? withExecutable(effective.mode, entry.isExecutable) : effective.mode,
  };
}

export function planTree(desired: DesiredTree, state: TreeState): TreePlan {
  const { extra, kept } = findExtra(desired, state);
  const changes: Change[] = extra.map((path) => ({ path: `remove ${fromByteString(path)}` }));
  const send: LocalEntry[] = [];
  const remove = [...extra];
  const adjust: string[] = [];
  const conflicts: string[] = [];

  for (const entry of [{ path: '.', type: 'directory' } as const, ...desired.entries]) {
    const node = nodeAt(state, entry.path);
    const differences = compareEntry(entry, node, desired);
    if (differences.length === 0) continue;
    changes.push(...differences);

    const isDirectory = entry.type === 'directory';
    if (isDirectory && node?.type === 'directory') {
      adjust.push(entry.path);
      continue;
    }

    if (entry.path !== '.') send.push(entry);
    if (node === undefined || isDirectory === (node.type === 'directory')) continue;
    const mayRemove = desired.prune && entry.path !== '.' && !kept.has(toByteString(entry.path));
    if (mayRemove) remove.push(toByteString(entry.path));
    else conflicts.push(entry.path);
  }

  if (state.hasLeftovers) changes.push({ path: 'remove the temporary files of an interrupted run' });
  return { changes, send, remove, adjust, conflicts };
}

function compareEntry(entry: LocalEntry, node: TreeNode | undefined, desired: DesiredTree): readonly Change[] {
  const { path } = entry;
  const about = (change: Change): Change => (path === '.' ? change : { ...change, path: `${path} ${change.path}` });
  if (node === undefined) {
    if (path === '.') return [{ path: 'create directory' }];
    return [{ path: `create ${path}${entry.type === 'directory' ? '/' : ''}` }];
  }
  if (entry.type === 'symlink' && node.type === 'symlink')
    return node.target === entry.target ? [] : [about({ path: 'target', from: node.target, to: entry.target })];
  if (entry.type === 'file' && node.type === 'file') {
    if (node.sha256 !== entry.file.sha256) return [{ path: `update ${path}` }];
    return ownershipChanges(node, ownershipOf(entry, node, desired)).map(about);
  }
  if (entry.type === 'directory' && node.type === 'directory') {
    if (systemDirectories.has(posix.join(desired.dest, path))) return [];
    return ownershipChanges(node, desired.existingDirectories).map(about);
  }
  return [about({ path: 'type', from: describeType(node), to: entry.type })];
}

/** Returns the topmost paths that the source lacks, and the paths to keep because they are or hold excluded ones. */
function findExtra(
  { entries, isExcluded }: DesiredTree,
  { found }: TreeState,
): { readonly extra: readonly string[]; readonly kept: ReadonlySet<string> } {
  const kept = new Set([stagingName]);
  const excluded = new Set(found.filter((path) => isExcluded(fromByteString(path))));
  for (const path of excluded) for (let at = path; at !== '.'; at = posix.dirname(at)) kept.add(at);
  const desired = new Map(entries.map(({ path, type }) => [toByteString(path), type]));
  const isStaying = (dir: string): boolean =>
    dir === '.' || desired.get(dir) === 'directory' || (kept.has(dir) && !excluded.has(dir));
  const extra = found.filter((path) => !desired.has(path) && !kept.has(path) && isStaying(posix.dirname(path)));
  return { extra: extra.toSorted(), kept };
}
