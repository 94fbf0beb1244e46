import { formatCount } from '../core/count.ts';

// Selects the lines of a failed command's output that explain the failure. Callers must redact secrets first, because a
// truncated secret would no longer match.

/** A failed kubeadm preflight check. These lines fully explain the failure, so no others are shown with them. */
const failedCheck = /^\s*\[ERROR [^\]]+\]: /;

/** Patterns of error lines, most specific first. */
const errorPatterns: readonly RegExp[] = [
  failedCheck,
  /^\s*(E: |(\S+: )?(error|fatal|panic)\b|FATA\[|\[ALERT\]|The \S+ "[^"]*" is invalid)/i,
  /\b(error|failed|cannot|can't|could not|unable to|denied|refused|not found|no such|no space left|timed out)\b/i,
];

const warning = /^\s*(\[WARNING\b|warning\b|W: |[IW]\d{4} )/i;

const maxLines = 20;
const maxErrorLines = 10;
const headLines = 3;
const maxLineLength = 300;
const maxCauseLength = 200;

/** Returns the lines that match the most specific error pattern found in the output. */
function findErrorLines(lines: readonly string[]): readonly string[] {
  const candidates = lines.filter((line) => !warning.test(line));
  const errorPattern = errorPatterns.find((pattern) => candidates.some((line) => pattern.test(line)));
  return errorPattern === undefined ? [] : candidates.filter((line) => errorPattern.test(line));
}

/** Returns the line that names the cause, or undefined if no line stands out. */
export function findCause(lines: readonly string[]): string | undefined {
  const [first = lines.length === 1 ? lines[0] : undefined, ...others] = findErrorLines(lines);
  if (first === undefined) return undefined;
  const more = failedCheck.test(first) && others.length > 0 ? ` (and ${formatCount(others.length, 'more error')})` : '';
  return truncateMiddle(first.replace(failedCheck, '').trim().replace(/[.:]$/, ''), maxCauseLength) + more;
}

/** Returns at most 20 lines of output in their original order, with a note at each gap. */
export function selectRelevantLines(lines: readonly string[]): readonly string[] {
  const checks = lines.filter((line) => failedCheck.test(line)).slice(0, maxLines);
  if (checks.length > 0) {
    const rest = lines.length - checks.length;
    const shown = checks.map((line) => truncateMiddle(line.trim(), maxLineLength));
    return rest > 0 ? [...shown, formatGap(rest)] : shown;
  }
  const selected = selectIndexes(lines);
  return selected.flatMap((index, i) => {
    const gap = index - (selected[i - 1] ?? -1) - 1;
    return [...(gap > 0 ? [formatGap(gap)] : []), truncateMiddle(lines[index] ?? '', maxLineLength)];
  });
}

/** Selects the first lines (stderr comes first), the error lines, and as many of the last lines as fit. */
function selectIndexes(lines: readonly string[]): readonly number[] {
  const errors = new Set(findErrorLines(lines));
  const indexes = [...lines.keys()];
  const errorIndexes = indexes.filter((index) => errors.has(lines[index] ?? '')).slice(0, maxErrorLines);
  const byPriority = new Set([
    ...indexes.slice(0, headLines),
    ...errorIndexes,
    ...indexes.slice(-maxLines).toReversed(),
  ]);
  return [...byPriority].slice(0, maxLines).toSorted((a, b) => a - b);
}

const formatGap = (lines: number): string => `(${formatCount(lines, 'more line')}, see --verbose)`;

/** Removes the middle of a long line, because wrapped errors name the operation first and the reason last. */
export function truncateMiddle(line: string, length: number): string {
  if (line.length <= length) return line;
  const half = Math.floor((length - 3) / 2);
  // Do not split a surrogate pair.
  const start = line.slice(0, half).replace(/[\uD800-\uDBFF]$/, '');
  const end = line.slice(-half).replace(/^[\uDC00-\uDFFF]/, '');
  return `${start} … ${end}`;
}
