// What a path gets where its resource names no mode, owner or group. Pure.

import type { PriorChanges } from '../contract.ts';
import { type OwnershipOptions, withSearchBits } from './ownership.ts';
import type { Node, PathState } from './path-probe.ts';
import { isPublicMode } from './privacy.ts';

/** An owner or group is missing where the login user, who is not root, leaves it to the host. */
export interface EffectiveOwnership extends OwnershipOptions {
  readonly mode: number;
}

/** What a resource names, and the mode of a new path. */
export interface DeclaredOwnership extends OwnershipOptions {
  readonly defaultMode: number;
}

/** Leaves out a resource's other options. */
export const namedOwnership = ({ mode, owner, group }: OwnershipOptions): OwnershipOptions => ({ mode, owner, group });

/** Returns the attributes that a path must have. `current` is undefined for one that is created, or changes its type. */
export function effectiveOwnership(
  { mode, owner, group, defaultMode }: DeclaredOwnership,
  { unprivilegedUid }: Pick<PriorChanges, 'unprivilegedUid'>,
  current?: Node,
): EffectiveOwnership {
  const effectiveMode = mode ?? (current === undefined ? defaultMode : keptMode(current, defaultMode));

  if (unprivilegedUid !== undefined) {
    // A user may not be a member of their file's group, so it is kept only where it decides who has access.
    const isGroupRelevant = ((effectiveMode >> 3) & 0o7) !== (effectiveMode & 0o7);
    return { mode: effectiveMode, owner, group: group ?? (isGroupRelevant ? current?.gid : undefined) };
  }

  const kept = current === undefined || mayBePlanted(current) ? undefined : current;
  return { mode: effectiveMode, owner: owner ?? kept?.uid ?? 'root', group: group ?? kept?.gid ?? 'root' };
}

/** Returns the state of a path that has this type. */
export const existing = (state: PathState | undefined, type: Node['type']): Node | undefined =>
  state?.type === type ? state : undefined;

const [setIdBits, stickyBit, groupWrite, otherWrite] = [0o6000, 0o1000, 0o020, 0o002];

/** A mode is never widened. It is narrowed to the default if it is unsafe, or if the default is private. */
function keptMode(current: Node, defaultMode: number): number {
  const { type, mode } = current;
  const isSticky = type === 'directory' && (mode & stickyBit) !== 0;
  const isUnsafe = ((mode & otherWrite) !== 0 && !isSticky) || mayBePlanted(current);
  if (isUnsafe || !isPublicMode(defaultMode)) return mode & defaultMode;

  // New content must not inherit the privileges of the old.
  return type === 'file' ? mode & ~setIdBits : mode;
}

/** Lower ids are those of services, which share directories such as /var/log with each other. */
const firstLoginUid = 1000;

/** Whether another user may have created the path, or a directory above it, in order to own what is written there. */
function mayBePlanted({ uid, parents = [] }: Node): boolean {
  return parents.some((directory, i) => {
    const entryUid = parents[i - 1]?.uid ?? uid;
    if (entryUid === '0' || entryUid === directory.uid) return false;
    const isSharedByGroup = i === 0 && (directory.mode & groupWrite) !== 0 && Number(entryUid) >= firstLoginUid;
    return isSharedByGroup || (directory.mode & otherWrite) !== 0;
  });
}

/** Returns the mode of a file whose source decides whether it is executable. */
export function withExecutable(mode: number, isExecutable: boolean): number {
  if (!isExecutable) return mode & ~0o111;
  return (mode & 0o100) === 0 ? withSearchBits(mode) : mode;
}
