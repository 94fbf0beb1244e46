// Compares the claims of two resources. Pure.

import { posix } from 'node:path';
import { memoizeWeakly } from '../../core/memoize.ts';
import type { Claims, PathFacts } from './claims.ts';

/** `shared` resources have a path in common, but only the host can show whether they agree on it. */
export type Relation = 'unrelated' | 'shared' | 'contradictory';

export function compareClaims(a: Claims, b: Claims): Relation {
  let relation: Relation = 'unrelated';
  if (a.size === 0 || b.size === 0) return relation;
  for (const [own, others] of [
    [a, b],
    [b, a],
  ] as const) {
    for (const claim of own.values()) {
      const other = factsAt(others, claim.path);
      if (other === undefined) continue;
      if (excludes(claim, other) || excludes(other, claim)) return 'contradictory';
      relation = 'shared';
    }
  }
  return relation;
}

/** Adds the same claim for the target, for a resource that follows one of these symlinks. `links` maps paths to targets. */
export function followLinks(claims: Claims, links: ReadonlyMap<string, string>): Claims {
  const [claim] = claims.values();
  const target = claim && links.get(claim.path);
  if (claim?.followsLink !== true || target === undefined) return claims;
  const path = posix.resolve(posix.dirname(claim.path), target);
  return new Map([...claims, [path, { ...claim, path }]]);
}

function factsAt(claims: Claims, path: string): PathFacts | undefined {
  const own = claims.get(path);
  if (own !== undefined) return own;
  for (let end = path.lastIndexOf('/'); end > 0; end = path.lastIndexOf('/', end - 1)) {
    const below = claims.get(path.slice(0, end))?.below;
    if (below !== undefined) return below(path);
  }
  return undefined;
}

/** Whether no state of a path has both sets of facts. Some cases are found only in one order of the arguments. */
function excludes(a: PathFacts, b: PathFacts): boolean {
  if (a.type === 'absent') return b.type !== undefined && b.type !== 'absent';
  if (a.type === 'file' && (b.type === 'directory' || (b.type === 'symlink' && a.acceptsSymlink !== true))) return true;
  if (a.type === b.type && areDifferent(a.content, b.content)) return true;
  const haveOtherOwners =
    areDifferentValues(toId(a.owner), toId(b.owner)) || areDifferentValues(toId(a.group), toId(b.group));
  return haveOtherOwners || haveOtherModes(a, b) || editsContent(a, b);
}

const areDifferent = <T>(a: T | undefined, b: T | undefined): boolean => a !== undefined && b !== undefined && a !== b;

const toId = (name: string | undefined): string | undefined => (name === 'root' ? '0' : name);

/** A number and a name may stand for the same account, unless that is root. */
export function areDifferentValues(a: string | undefined, b: string | undefined): boolean {
  const isNumber = (value: string | undefined): boolean => /^[1-9]\d*$/.test(value ?? '');
  return areDifferent(a, b) && (isNumber(a) === isNumber(b) || a === '0' || b === '0');
}

function haveOtherModes(a: PathFacts, b: PathFacts): boolean {
  const differ = (modeOf: (facts: PathFacts) => number | undefined): boolean =>
    areDifferent(modeOf(a), modeOf(b)) || ((modeOf(a) ?? 0) & (b.clearMode ?? 0)) !== 0;
  const types = [a.type, b.type];
  const asFile = types.includes('directory') || differ(({ mode }) => mode);
  const asDirectory = types.includes('file') || differ(({ mode, directoryMode }) => directoryMode ?? mode);
  return asFile && asDirectory;
}

const addedBy = memoizeWeakly((edit: (text: string) => string): string => edit(''));

/** Whether the edit of `a` changes the content that `b` gives the file. */
function editsContent({ edit, editKind, concerns, placement }: PathFacts, b: PathFacts): boolean {
  if (edit === undefined) return false;
  if (b.text !== undefined) return edit(b.text()) !== b.text();
  if (b.type === 'file' && b.content !== undefined) return edit('') !== '';
  if (b.edit === undefined || placement !== b.placement) return false;
  // Each pair of a file's edits is compared, and most of them are about different keys.
  if (editKind === b.editKind && concerns?.(addedBy(b.edit)) === false && b.concerns?.(addedBy(edit)) === false)
    return false;

  const edited = edit(addedBy(b.edit));
  return b.edit(edited) !== edited;
}
