import { formatCount } from '../core/count.ts';
import type { ErrorDetails, KonvergeError } from '../core/errors.ts';
import { mapStackToSources } from '../core/stack.ts';
import { noPaint, type Paint } from './paint.ts';
import { oneLine, printable } from './printable.ts';
import { failedResource } from './titles.ts';

export interface FailureOptions {
  /** Includes the script, the full output, the stack trace and its causes. */
  readonly verbose?: boolean;
  readonly paint?: Paint;
  /** Replaces the host name when several hosts failed in the same way. */
  readonly hosts?: string;
  /** Set if the role caught the failure. */
  readonly isRescued?: boolean;
}

const labelWidth = 'command:'.length;
const maxCommandLength = 160;

/** Formats a failure: location and message, then the command, its relevant output and the fix. No trailing newline. */
export function formatFailure(error: KonvergeError, options: FailureOptions = {}): string {
  const { verbose = false, paint = noPaint, hosts, isRescued = false } = options;
  const { ran: script, said: output, fix, place } = error.details;
  // A message may list several problems, one per line.
  const [firstLine = '', ...otherLines] = toLines(error.message);
  const headline = formatHeadline(error, firstLine, hosts);
  return [
    isRescued ? paint('yellow', `! rescued: ${headline}`) : paint('red', `✖ ${headline}`),
    ...otherLines,
    ...formatField('command', toLines(formatCommand(error.details, verbose ? 'below' : 'see --verbose')), paint),
    ...formatField('output', verbose ? toLines(output) : selectRelevantLines(toLines(output)), paint),
    ...formatField('from', toLines(place?.at), paint),
    ...formatField('fix', toLines(fix), paint),
    ...(verbose && isScript(script) ? formatField('script', toLines(script), paint) : []),
    ...(verbose ? formatStack(error).map((line) => paint('dim', line)) : []),
  ].join('\n');
}

/** Formats the headline and the fix of a failure, without its command and output. */
export const formatBriefFailure = (error: KonvergeError, paint: Paint): string =>
  [
    paint('red', `✖ ${formatHeadline(error, toLines(error.message)[0] ?? '')}`),
    ...formatField('fix', toLines(error.details.fix), paint),
  ].join('\n');

/** Returns whether a command is too long to show as one short line. */
export function isScript(command: string | undefined): boolean {
  const [firstLine = '', ...otherLines] = toLines(command);
  return otherLines.length > 0 || firstLine.length > maxCommandLength;
}

/** Describes the command in one short line. `pointer` says where to find the full script. */
export function formatCommand({ command, ran: script }: ErrorDetails, pointer: string): string | undefined {
  if (!isScript(script)) return script ?? command;
  const [firstLine = '', ...otherLines] = toLines(script);
  if (otherLines.length === 0) return `${truncateMiddle(firstLine, maxCommandLength)} (in full: ${pointer})`;
  const size = `script of ${otherLines.length + 1} lines`;
  return command === undefined
    ? `a shell ${size} (${pointer})`
    : `${truncateMiddle(oneLine(command), maxCommandLength)} (${size}, ${pointer})`;
}

/** Appends the cause found in the command's output to a message that ends with only an exit code. */
export function appendCause(message: string, { said: output }: ErrorDetails): string {
  const cause = /\(exit \d+(, [\d.]+ s)?\)$/.test(message) ? findCause(toLines(output)) : undefined;
  return cause === undefined ? message : `${message}: ${oneLine(cause)}`;
}

/** Returns, for example, `mn01 · chrony · file /etc/chrony.conf: validation failed; this step changed nothing`. */
export const formatFailureLine = (error: KonvergeError): string => formatHeadline(error, joinFindings(error));

/** Returns the message for a place that has one line. A guard's refusal has one finding on each line. */
export const joinFindings = ({ message, details }: KonvergeError): string =>
  details.findings === undefined ? message : message.replaceAll('\n', '; ');

/** Connection errors start with the host name. Removes it, for places that already show the host. */
export const stripHostPrefix = (message: string, host: string | undefined): string =>
  host !== undefined && message.startsWith(`${host}: `) ? message.slice(host.length + 2) : message;

function formatHeadline(error: KonvergeError, message: string, hosts?: string): string {
  const { host, role } = error.details.place ?? {};
  const location = [hosts ?? host, role, failedResource(error)]
    .flatMap((part) => (part === undefined ? [] : [oneLine(part)]))
    .join(' · ');
  const text = stripHostPrefix(oneLine(message).replace(/\.$/, ''), host) || error.code;
  return `${location === '' ? '' : `${location}: `}${appendCause(text, error.details)}${formatImpact(error)}`;
}

/** States whether the host was changed, unless the message already does. */
function formatImpact({ details }: KonvergeError): string {
  if (details.statesImpact || details.touched === undefined || details.place?.host === undefined) return '';
  if (details.touched) return '; the host may have been changed';
  if (details.followsChanges === true) return ', after earlier changes by this role';
  // Earlier steps, in this role or another, may have changed the host.
  return details.place.role === undefined ? '; the host was not changed' : '; this step changed nothing';
}

function toLines(text: string | undefined): readonly string[] {
  const trimmed = printable(text ?? '').trim();
  return trimmed === '' ? [] : trimmed.split('\n').map((line) => line.trimEnd());
}

function formatField(name: string, lines: readonly string[], paint: Paint): readonly string[] {
  const label = paint('bold', `${name}:`.padEnd(labelWidth));
  return lines.map((line, i) => `  ${i === 0 ? label : ' '.repeat(labelWidth)} ${line}`.trimEnd());
}

function formatStack(error: unknown, depth = 0): readonly string[] {
  if (!(error instanceof Error) || depth > 4) return [];
  const stack = toLines(mapStackToSources(error.stack ?? `${error.name}: ${error.message}`));
  return [...formatField(depth === 0 ? 'stack' : 'cause', stack, noPaint), ...formatStack(error.cause, depth + 1)];
}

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
