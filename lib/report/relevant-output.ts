import { formatCount } from './format.ts';

// Picks the lines of a failed command's output that explain the failure. Callers mask secrets first: a secret that was cut
// in two would no longer be recognised.

/** One failed check of kubeadm's preflight. These lines are the whole explanation, so nothing else is shown with them. */
const failedCheck = /^\s*\[ERROR [^\]]+\]: /;

/** How programs mark an error, the most specific first. */
const errorMarks: readonly RegExp[] = [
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

/** The lines that carry the most specific error mark found in the output. */
function errorLines(lines: readonly string[]): readonly string[] {
  const candidates = lines.filter((line) => !warning.test(line));
  const mark = errorMarks.find((pattern) => candidates.some((line) => pattern.test(line)));
  return mark === undefined ? [] : candidates.filter((line) => mark.test(line));
}

/** The line that names the cause; undefined when no line stands out. */
export function findCause(lines: readonly string[]): string | undefined {
  const [first = lines.length === 1 ? lines[0] : undefined, ...others] = errorLines(lines);
  if (first === undefined) return undefined;
  const more = failedCheck.test(first) && others.length > 0 ? ` (and ${formatCount(others.length, 'more error')})` : '';
  return truncateMiddle(first.replace(failedCheck, '').trim().replace(/[.:]$/, ''), maxCauseLength) + more;
}

/** At most 20 lines of the output, in their order, with a note wherever some are left out. */
export function selectRelevantLines(lines: readonly string[]): readonly string[] {
  const checks = lines.filter((line) => failedCheck.test(line)).slice(0, maxLines);
  if (checks.length > 0) {
    const rest = lines.length - checks.length;
    return [...checks.map((line) => truncateMiddle(line.trim(), maxLineLength)), ...(rest > 0 ? [omitted(rest)] : [])];
  }
  const kept = keptIndexes(lines);
  return kept.flatMap((index, i) => {
    const gap = index - (kept[i - 1] ?? -1) - 1;
    return [...(gap > 0 ? [omitted(gap)] : []), truncateMiddle(lines[index] ?? '', maxLineLength)];
  });
}

/** The start (stderr comes first), the errors, and as much of the end as fits. */
function keptIndexes(lines: readonly string[]): readonly number[] {
  const errors = new Set(errorLines(lines));
  const indexes = [...lines.keys()];
  const marked = indexes.filter((index) => errors.has(lines[index] ?? '')).slice(0, maxErrorLines);
  const byPriority = new Set([...indexes.slice(0, headLines), ...marked, ...indexes.slice(-maxLines).toReversed()]);
  return [...byPriority].slice(0, maxLines).toSorted((a, b) => a - b);
}

const omitted = (lines: number): string => `(${formatCount(lines, 'more line')}, see --verbose)`;

/** Cuts out the middle: wrapped errors name the operation first and the reason last. */
export function truncateMiddle(line: string, length: number): string {
  if (line.length <= length) return line;
  const half = Math.floor((length - 3) / 2);
  // Neither end may hold half of a surrogate pair.
  const start = line.slice(0, half).replace(/[\uD800-\uDBFF]$/, '');
  const end = line.slice(-half).replace(/^[\uDC00-\uDFFF]/, '');
  return `${start} … ${end}`;
}
