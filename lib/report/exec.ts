import { formatCount } from '../core/count.ts';
import type { KonvergeError } from '../core/errors.ts';
import { groupBy } from '../core/objects.ts';
import type { ExecEvent, View } from './events.ts';
import { formatFailure } from './failure.ts';
import { formatDuration } from './format.ts';
import { createJsonView } from './json.ts';
import { createOutputWriter, type OutputStream } from './output.ts';
import { createPainter, type Paint } from './paint.ts';
import { printableLine } from './printable.ts';
import { displayWidth, padEnd } from './width.ts';

export interface ExecViewOptions {
  readonly json: boolean;
  readonly fold: boolean;
  readonly verbose: boolean;
  readonly stdout: OutputStream;
  readonly stderr: OutputStream;
  readonly env?: NodeJS.ProcessEnv;
}

/** Takes every event and returns the text to print for it, which may be empty. */
type Formatter = (event: ExecEvent) => string;
type LineEvent = Extract<ExecEvent, { type: 'exec-line' }>;

/** Prints the command's output to stdout and the summary to stderr. With `json`, everything goes to stdout. */
export function createExecView({
  json,
  fold,
  verbose,
  stdout,
  stderr,
  env = process.env,
}: ExecViewOptions): View<ExecEvent> {
  const output = createOutputWriter(stdout);
  if (json) return createJsonView(output);
  const summary = createOutputWriter(stderr);
  const formatOutput = (fold ? createFoldFormatter : createStreamFormatter)(createPainter(stdout, env));
  const formatSummary = createSummaryFormatter(createPainter(stderr, env), verbose);
  return {
    show(event) {
      output.write(formatOutput(event));
      summary.write(formatSummary(event));
    },
    close: async () => {
      await Promise.all([output.drained(), summary.drained()]);
    },
  };
}

/** Formats each line as it arrives: `host | line` for stdout and `host ! line` for stderr. */
function createStreamFormatter(paint: Paint): Formatter {
  let hostWidth = 0;
  return (event) => {
    if (event.type === 'exec-start') hostWidth = Math.max(0, ...event.hosts.map((host) => displayWidth(host)));
    if (event.type !== 'exec-line') return '';
    return `${`${paint('cyan', padEnd(event.host, hostWidth))} ${formatLine(event, paint)}`.trimEnd()}\n`;
  };
}

/** The prefix distinguishes stderr from stdout even without colors. */
function formatLine({ stream, line }: LineEvent, paint: Paint): string {
  const text = printableLine(line);
  return stream === 'stdout' ? `| ${text}` : `${paint('red', '!')} ${paint('red', text)}`;
}

/** Formats each distinct output once at the end, below the names of the hosts that printed it. */
function createFoldFormatter(paint: Paint): Formatter {
  const outputs = new Map<string, LineEvent[]>();
  const exitCodes = new Map<string, number>();
  return (event) => {
    if (event.type === 'exec-line') outputs.get(event.host)?.push(event);
    if (event.type === 'exec-start') for (const host of event.hosts) outputs.set(host, []);
    if (event.type === 'exec-exit') exitCodes.set(event.host, event.code);
    if (event.type !== 'exec-end') return '';
    const hosts = [...outputs].filter(([host, lines]) => exitCodes.has(host) || lines.length > 0).map(([host]) => host);
    const groups = groupBy(hosts, (host) => formatHostOutput(outputs.get(host) ?? [], exitCodes.get(host), paint));
    return [...groups].map(([text, names]) => `${paint('cyan', names.join(', '))}${text}`).join('\n');
  };
}

function formatHostOutput(lines: readonly LineEvent[], exitCode: number | undefined, paint: Paint): string {
  // The interleaving of stdout and stderr is arbitrary and must not make two hosts differ.
  const sorted = lines.toSorted((a, b) => (a.stream === b.stream ? 0 : a.stream === 'stdout' ? -1 : 1));
  const status = exitCode === undefined ? ' (no exit code)' : exitCode === 0 ? '' : ` (exit ${exitCode})`;
  const body = sorted.length === 0 ? ['(no output)'] : sorted.map((line) => formatLine(line, paint));
  return `${paint('red', status)}\n${body.map((line) => `  ${line.trimEnd()}\n`).join('')}`;
}

/** Formats, at the end, every failure in full, each host's outcome unless all succeeded, and a result line. */
function createSummaryFormatter(paint: Paint, verbose: boolean): Formatter {
  const failures: KonvergeError[] = [];
  const outcomes = new Map<string, string>();
  let hosts: readonly string[] = [];
  return (event) => {
    if (event.type === 'exec-start') ({ hosts } = event);
    if (event.type === 'exec-exit') outcomes.set(event.host, `exit ${event.code}`);
    if (event.type === 'host-failed') {
      outcomes.set(event.host, event.error.code);
      // An interruption by the operator needs no explanation.
      if (event.error.code !== 'Interrupted') failures.push(event.error.at({ host: event.host }));
    }
    if (event.type !== 'exec-end') return '';
    const failed = hosts.filter((host) => outcomes.get(host) !== 'exit 0');
    return [
      ...failures.map((error) => formatFailure(error, { paint, verbose })),
      ...(failed.length === 0 ? [] : formatOutcomes(hosts, outcomes)),
      `${formatResultLine(event, hosts.length, failed, paint)}\n`,
    ].join('\n');
  };
}

/** Returns one line per distinct outcome, with its hosts in inventory order. */
function formatOutcomes(hosts: readonly string[], outcomes: ReadonlyMap<string, string>): readonly string[] {
  const groups = [...groupBy(hosts, (host) => outcomes.get(host) ?? '')];
  const width = Math.max(...groups.map(([outcome]) => outcome.length));
  return groups.map(([outcome, names]) => `${outcome.padEnd(width)}  ${names.join(', ')}`);
}

function formatResultLine(
  { exitCode, ms }: Extract<ExecEvent, { type: 'exec-end' }>,
  hostCount: number,
  failed: readonly string[],
  paint: Paint,
): string {
  const [hosts, time] = [formatCount(hostCount, 'host'), formatDuration(ms)];
  if (exitCode === 130) return paint('red', `Interrupted after ${time}.`);
  if (failed.length === 0) return paint('green', `${hosts}, exit 0${hostCount > 1 ? ' everywhere' : ''}, in ${time}.`);
  return paint('red', `${failed.length} of ${hosts} failed, in ${time}; retry with --limit '${failed.join(',')}'`);
}
