import { structuredPatch } from 'diff/lib/patch/create.js';
import { formatCount } from '../core/count.ts';
import { groupBy } from '../core/objects.ts';
import type { EventOfType, RunEvent } from './events.ts';
import type { Paint } from './paint.ts';
import { oneLine, printable } from './printable.ts';

interface PendingDiff {
  readonly role: string;
  readonly text: string;
  readonly host: string;
}

/**
 * Buffers diffs so that a diff shared by several hosts is printed once. The returned function takes every event and
 * returns the lines that are ready. A role's diffs are ready when every host that has started the play has finished
 * that role; the remainder is flushed at the end of the play or run.
 */
export function createDiffBuffer(paint: Paint): (event: RunEvent) => readonly string[] {
  let pending: readonly PendingDiff[] = [];
  const activeHosts = new Set<string>();
  const finishedByRole = new Map<string, Set<string>>();
  const flush = (isReady: (diff: PendingDiff) => boolean): readonly string[] => {
    const ready = pending.filter(isReady);
    pending = pending.filter((diff) => !ready.includes(diff));
    return [...groupBy(ready, ({ text }) => text)].flatMap(([text, diffs]) => formatBlock(text, diffs, paint));
  };
  const isRoleFinished = ({ role }: PendingDiff): boolean =>
    [...activeHosts].every((host) => finishedByRole.get(role)?.has(host) ?? false);
  return (event) => {
    if (event.type === 'role-start') activeHosts.add(event.host);
    if (event.type === 'resource') pending = [...pending, ...toPendingDiffs(event)];
    if (event.type === 'role-end') {
      finishedByRole.set(event.role, (finishedByRole.get(event.role) ?? new Set()).add(event.host));
    }
    if (event.type === 'host-failed') activeHosts.delete(event.host);
    if (event.type === 'role-end' || event.type === 'host-failed') return flush(isRoleFinished);
    if (event.type !== 'play-end' && event.type !== 'run-end') return [];
    activeHosts.clear();
    finishedByRole.clear();
    return flush(() => true);
  };
}

/**
 * The ids of `line` and `block` have the form `PATH: NAME`. A resource with several files, such as `timer`, starts each
 * change with the name of one: `ID.service: content`.
 */
function findFileName(id: string, changePath: string): string {
  const isLabelled = changePath.startsWith(`${id}.`) && changePath.includes(': ');
  return (isLabelled ? changePath : id).split(': ', 1)[0] ?? id;
}

/** Returns the unified diffs of a resource. */
export function formatResourceDiffs(resource: Pick<EventOfType<'resource'>, 'id' | 'changes'>): readonly string[] {
  return resource.changes.flatMap(({ path, from, text, to }) => {
    if (text === undefined) return [];
    const before = text.before === '' && from === undefined ? undefined : text.before;
    const after = text.after === '' && to === undefined ? undefined : text.after;
    const diff = unifiedDiff(findFileName(resource.id, path), { before, after });
    return diff === '' ? [] : [printable(diff)];
  });
}

const toPendingDiffs = (event: EventOfType<'resource'>): readonly PendingDiff[] =>
  formatResourceDiffs(event).map((text) => ({ role: event.role, text, host: event.on ?? event.host }));

function formatBlock(diff: string, diffs: readonly PendingDiff[], paint: Paint): readonly string[] {
  return [`  ${paint('bold', diffs.map(({ host }) => oneLine(host)).join(', '))}`, ...paintDiff(diff, paint)];
}

/** Returns the lines of a unified diff, indented and colored. */
export const paintDiff = (diff: string, paint: Paint): readonly string[] =>
  diff.split('\n').map((line) => `    ${paintDiffLine(line, paint)}`);

function paintDiffLine(line: string, paint: Paint): string {
  if (line.startsWith('+++') || line.startsWith('---')) return paint('bold', line);
  if (line.startsWith('+')) return paint('green', line);
  if (line.startsWith('-')) return paint('red', line);
  return line.startsWith('@@') ? paint('cyan', line) : line;
}

// Importing the package root would load twenty more files in every run.
/** Two versions of a file. A side is undefined if the file does not exist. */
interface FileVersions {
  readonly before?: string | undefined;
  readonly after?: string | undefined;
}

/** Unchanged lines around a change. */
const context = 3;
/** Larger inputs (characters, both sides together) are reported by size only. */
const maxSize = 1_000_000;
const maxLines = 500;
/** Diffing is quadratic in the number of differing lines; 800 lines take about 0.1 s. */
const maxEdits = 800;

/**
 * Returns a unified diff (GNU diffutils, "Detailed Description of Unified Format") without a trailing newline, or '' if
 * the texts are equal. The headers are `--- before: PATH` and `+++ after: PATH`; the path is omitted for a side without
 * a file.
 */
export function unifiedDiff(path: string, { before, after }: FileVersions): string {
  if (before === after) return '';
  const headers = [
    before === undefined ? '--- before' : `--- before: ${path}`,
    after === undefined ? '+++ after' : `+++ after: ${path}`,
  ];
  return [...headers, ...formatHunks(before ?? '', after ?? '')].join('\n');
}

function formatHunks(before: string, after: string): readonly string[] {
  const sizes = `${before.length} → ${after.length} characters`;
  if (`${before}${after}`.includes('\0')) return [`(binary content: ${sizes})`];
  if (before.length + after.length > maxSize) return [`(too large to show: ${sizes})`];
  // With one side empty, the diff is trivial and needs no limit.
  const maxEditLength = before === '' || after === '' ? Infinity : maxEdits;
  const patch = structuredPatch('', '', before, after, undefined, undefined, { context, maxEditLength });
  if (patch === undefined) return [`(more than ${maxEdits} lines differ: ${sizes})`];
  const hunkLines = patch.hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => [
    `@@ -${formatRange(oldStart, oldLines)} +${formatRange(newStart, newLines)} @@`,
    ...lines,
  ]);
  return hunkLines.length <= maxLines
    ? hunkLines
    : [...hunkLines.slice(0, maxLines), `(… ${formatCount(hunkLines.length - maxLines, 'more line')})`];
}

/** A one-line range omits its length. An empty range names the preceding line. */
const formatRange = (start: number, length: number): string =>
  length === 1 ? String(start) : `${length === 0 ? start - 1 : start},${length}`;
