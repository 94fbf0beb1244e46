import type { ErrorDetails, KonvergeError } from '../core/errors.ts';
import { mapStackToSources } from '../core/stack.ts';
import { noPaint, type Paint } from './paint.ts';
import { oneLine, printable } from './printable.ts';
import { findCause, selectRelevantLines, truncateMiddle } from './relevant-output.ts';

export interface FailureOptions {
  /** also the script, the whole output, stacks and causes */
  readonly verbose?: boolean;
  readonly paint?: Paint;
  /** who has failed like this, when it is not this host alone */
  readonly hosts?: string;
}

const labelWidth = 'command:'.length;
const maxCommandLength = 160;

/** One failure: where and why, then the command, its relevant output and the fix. No newline at the end. */
export function formatFailure(error: KonvergeError, options: FailureOptions = {}): string {
  const { verbose = false, paint = noPaint, hosts } = options;
  const { ran, said, fix, place } = error.details;
  // A message may list several problems, one per line.
  const [first = '', ...more] = linesOf(error.message);
  return [
    paint('red', `✖ ${lineOf(error, first, hosts)}`),
    ...more,
    ...field('command', linesOf(formatCommand(error.details, verbose ? 'below' : 'see --verbose')), paint),
    ...field('output', verbose ? linesOf(said) : selectRelevantLines(linesOf(said)), paint),
    ...field('from', linesOf(place?.at), paint),
    ...field('fix', linesOf(fix), paint),
    ...(verbose && isScript(ran) ? field('script', linesOf(ran), paint) : []),
    ...(verbose ? reasons(error).map((line) => paint('dim', line)) : []),
  ].join('\n');
}

/** Whether what was run is too long to show as one short line. */
export function isScript(ran: string | undefined): boolean {
  const [first = '', ...more] = linesOf(ran);
  return more.length > 0 || first.length > maxCommandLength;
}

/** What was run, in one short line. `where` tells the reader how to find the whole script. */
export function formatCommand({ command, ran }: ErrorDetails, where: string): string | undefined {
  if (!isScript(ran)) return ran ?? command;
  const [first = '', ...more] = linesOf(ran);
  if (more.length === 0) return `${truncateMiddle(first, maxCommandLength)} (in full: ${where})`;
  const size = `script of ${more.length + 1} lines`;
  return command === undefined
    ? `a shell ${size} (${where})`
    : `${truncateMiddle(oneLine(command), maxCommandLength)} (${size}, ${where})`;
}

/** The message in one line. One that only gives an exit code is followed by the cause that the output names. */
export function withCause(message: string, { said }: ErrorDetails): string {
  const cause = /\(exit \d+(, [\d.]+ s)?\)$/.test(message) ? findCause(linesOf(said)) : undefined;
  return cause === undefined ? message : `${message}: ${oneLine(cause)}`;
}

/** `mn01 · chrony · file /etc/chrony.conf: validation failed, it changed nothing` */
export const formatFailureLine = (error: KonvergeError): string => lineOf(error, error.message);

/** A session names its host, as it may tell its error alone; where the host stands already, once is enough. */
export const withoutHost = (message: string, host: string | undefined): string =>
  host !== undefined && message.startsWith(`${host}: `) ? message.slice(host.length + 2) : message;

function lineOf(error: KonvergeError, message: string, hosts?: string): string {
  const { host, role, resource } = error.details.place ?? {};
  const where = [hosts ?? host, role, resource]
    .flatMap((part) => (part === undefined ? [] : [oneLine(part)]))
    .join(' · ');
  const what = withoutHost(oneLine(message).replace(/\.$/, ''), host) || error.code;
  return `${where === '' ? '' : `${where}: `}${withCause(what, error.details)}${touched(error, what)}`;
}

function touched({ details }: KonvergeError, what: string): string {
  if (details.touched === undefined || details.place?.host === undefined || /\btouched\b/.test(what)) return '';
  if (details.touched) return ', the host may have been changed';
  // What came before it, in this role or another one, may well have changed the host.
  return details.place.role === undefined ? ', the host was not touched' : ', it changed nothing';
}

function linesOf(text: string | undefined): readonly string[] {
  const shown = printable(text ?? '').trim();
  return shown === '' ? [] : shown.split('\n').map((line) => line.trimEnd());
}

function field(name: string, lines: readonly string[], paint: Paint): readonly string[] {
  const label = paint('bold', `${name}:`.padEnd(labelWidth));
  return lines.map((line, i) => `  ${i === 0 ? label : ' '.repeat(labelWidth)} ${line}`.trimEnd());
}

function reasons(error: unknown, depth = 0): readonly string[] {
  if (!(error instanceof Error) || depth > 4) return [];
  const stack = printable(mapStackToSources(error.stack ?? `${error.name}: ${error.message}`))
    .trim()
    .split('\n');
  return [...field(depth === 0 ? 'stack' : 'cause', stack, noPaint), ...reasons(error.cause, depth + 1)];
}
