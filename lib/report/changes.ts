import { formatCount } from '../core/count.ts';
import { type Change, unnamedAction } from '../resources/contract.ts';
import type { EventOfType } from './events.ts';
import { oneLine } from './printable.ts';
import { truncateToWidth } from './width.ts';

const maxValueWidth = 60;

/** A longer list of changes is summarized instead of printed on one line. */
const maxListLength = 160;

/** Returns, for example, `content differs, mode 0600 → 0644`, followed by the dependency if there is one. */
export const formatChanges = (changes: readonly Change[]): string =>
  changes.map(formatChange).join(', ') + formatDependency(changes);

/** Returns the changes of a resource for display. A command without a description is described by its id. */
export const listNamedChanges = ({
  id,
  changes,
}: {
  readonly id: string;
  readonly changes: readonly Change[];
}): readonly Change[] => changes.map((change) => (change.path === unnamedAction ? { ...change, path: id } : change));

export interface ChangeList {
  /** The text for the resource's own line. */
  readonly summary: string;
  /** One line per change, if the changes are listed below the resource. */
  readonly details: readonly string[];
}

/** Formats changes for a terminal. A long list is reduced to a count and its first entries, unless `listAll` is set. */
export function summarizeChanges(changes: readonly Change[], listAll: boolean): ChangeList {
  const texts = changes.map(formatChange);
  const fits = (count: number): boolean => texts.slice(0, count).join(', ').length <= maxListLength;
  if (texts.length < 2 || fits(texts.length)) return { summary: formatChanges(changes), details: [] };
  const total = formatCount(texts.length, 'change');
  if (listAll) return { summary: total + formatDependency(changes), details: texts };
  const first = texts.slice(0, 3).filter((_, i) => i === 0 || fits(i + 1));
  const preview = `${truncateToWidth(first.join(', '), maxListLength)} and ${texts.length - first.length} more`;
  return { summary: `${total}: ${preview} (--diff lists all)${formatDependency(changes)}`, details: [] };
}

/** Describes what a resource did (`mode 0600 → 0644`, `ran`), or would do (`would change: …`, `may run`). */
export function describeChange({ status, changes }: EventOfType<'resource'>, listAll: boolean): ChangeList {
  const { summary, details } = summarizeChanges(changes, listAll);
  // A command without a description has only its id, which the caller shows.
  const isBare = changes.length === 1 && changes[0]?.path === unnamedAction;
  if (status === 'changed') return { summary: isBare ? 'ran' : summary, details };
  const verb = findDependency(changes) === undefined ? 'would' : 'may';
  return { summary: isBare ? `${verb} run${formatDependency(changes)}` : `${verb} change: ${summary}`, details };
}

export function formatDependency(changes: readonly Change[]): string {
  const dependency = findDependency(changes);
  return dependency === undefined ? '' : ` (depends on ${oneLine(dependency)})`;
}

/** Returns what all of the changes depend on (`unit containerd.service`), or undefined if any change is certain. */
export function findDependency(changes: readonly Change[]): string | undefined {
  const dependencies = changes.flatMap(({ dependsOn }) => dependsOn ?? []);
  return dependencies.length === changes.length ? [...new Set(dependencies)].join(' and ') : undefined;
}

/** Returns `PATH`, `PATH: TO`, `remove PATH (FROM)` or `PATH FROM → TO`, depending on which values are set. */
function formatChange({ path, from, to }: Change): string {
  const name = oneLine(path);
  if (from === undefined) return to === undefined ? name : `${name}: ${formatValue(to)}`;
  if (to === undefined) return `remove ${name} (${formatValue(from)})`;
  // The checksums themselves are of no use to the reader.
  if (from.startsWith('sha256 ') && to.startsWith('sha256 ')) return `${name} differs`;
  return `${name} ${formatValue(from)} → ${formatValue(to)}`;
}

const formatValue = (text: string): string => truncateToWidth(oneLine(text), maxValueWidth);
