import type { Change } from '../resources/contract.ts';
import { formatCount } from './format.ts';
import { oneLine } from './printable.ts';
import { truncateToWidth } from './width.ts';

const longest = 60;

/** A list of changes that is longer than this does not go on one line. */
const maxListLength = 160;

/** `content, mode 0600 → 0644`, and what it depends on */
export const formatChanges = (changes: readonly Change[]): string => changes.map(words).join(', ') + condition(changes);

export interface ChangeList {
  /** for the resource's own line */
  readonly summary: string;
  /** one line for each change, where they are listed below it */
  readonly details: readonly string[];
}

/** The changes for a terminal. A long list is counted and its first few are named; with `all`, each gets its own line. */
export function summarizeChanges(changes: readonly Change[], all: boolean): ChangeList {
  const each = changes.map(words);
  if (each.length < 2 || each.join(', ').length <= maxListLength)
    return { summary: formatChanges(changes), details: [] };
  const total = formatCount(each.length, 'change');
  if (all) return { summary: total + condition(changes), details: each };
  const first = each.slice(0, 3).filter((_, i) => i === 0 || each.slice(0, i + 1).join(', ').length <= maxListLength);
  const named = `${truncateToWidth(first.join(', '), maxListLength)} and ${each.length - first.length} more`;
  return { summary: `${total}: ${named} (--diff lists all)${condition(changes)}`, details: [] };
}

function condition(changes: readonly Change[]): string {
  const depends = findDependency(changes);
  return depends === undefined ? '' : ` (depends on ${oneLine(depends)})`;
}

/** What decides whether a resource is changed at all: `unit containerd.service`; undefined = it is. */
export function findDependency(changes: readonly Change[]): string | undefined {
  const reasons = changes.flatMap(({ dependsOn }) => dependsOn ?? []);
  return reasons.length === changes.length ? [...new Set(reasons)].join(' and ') : undefined;
}

function words({ path, from, to }: Change): string {
  const name = oneLine(path);
  // Two checksums say only that the contents differ, and the name says that already.
  const isSum = [from, to].every((text) => text?.startsWith('sha256 '));
  return isSum || (from === undefined && to === undefined) ? name : `${name} ${value(from)} → ${value(to)}`;
}

const value = (text: string | undefined): string =>
  text === undefined ? 'absent' : truncateToWidth(oneLine(text), longest);
