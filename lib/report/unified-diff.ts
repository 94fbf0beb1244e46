// Importing the package root would load twenty more files in every run.
import { structuredPatch } from 'diff/lib/patch/create.js';
import { formatCount } from '../core/count.ts';

/** Two versions of a file. A side is undefined if the file does not exist. */
export interface FileVersions {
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
