import { formatCount } from '../core/count.ts';
import type { KonvergeError } from '../core/errors.ts';
import { groupBy } from '../core/objects.ts';
import type { Recap, RunEvent, StoppedRun } from './events.ts';
import { formatFailure } from './failure.ts';
import { formatDuration, sumBy } from './format.ts';
import { compareHostNames, formatHostList } from './host-names.ts';
import { createNoteCollector, formatNote, type SharedNote } from './notes.ts';
import type { Paint, Style } from './paint.ts';
import { oneLine } from './printable.ts';
import { createProfiler } from './profile.ts';
import { formatRetryHint, formatStop } from './stopped.ts';
import { table } from './table.ts';
import type { Segment } from './width.ts';

export interface RunResult {
  readonly recap: readonly Recap[];
  readonly failures: readonly KonvergeError[];
  readonly notes: readonly SharedNote[];
  readonly stopped?: StoppedRun;
  readonly retry?: readonly string[];
  readonly check: boolean;
  readonly exitCode: number;
  readonly ms: number;
  /** Lines that replace "Nothing to do". */
  readonly summary?: readonly string[];
}

export interface RecapOptions {
  readonly verbose: boolean;
  readonly paint: Paint;
}

export interface RecapFormatterOptions extends RecapOptions {
  readonly profile: boolean;
}

/** Returns a function that takes every event. It returns the result for `run-end` and undefined for all other events. */
export function createResultCollector(): (event: RunEvent) => RunResult | undefined {
  const failures: KonvergeError[] = [];
  const roles = new Set<string>();
  const summaries = new Set<string>();
  const notes = createNoteCollector();
  let check = false;
  return (event) => {
    notes.show(event);
    if (event.type === 'run-start') check = event.check;
    if (event.type === 'host-failed') failures.push(event.error.at({ host: event.host }));
    if (event.type === 'role-start') roles.add(event.role);
    if (event.type === 'summary') summaries.add(event.text);
    if (event.type !== 'run-end') return undefined;
    return { ...event, failures, notes: notes.notes(), check, summary: roles.size === 1 ? [...summaries] : [] };
  };
}

/** Returns a function that takes every event. It returns the recap for `run-end` and '' for all other events. */
export function createRecapFormatter(options: RecapFormatterOptions): (event: RunEvent) => string {
  const collectResult = createResultCollector();
  const profiler = options.profile ? createProfiler() : undefined;
  return (event) => {
    profiler?.show(event);
    const result = collectResult(event);
    return result === undefined ? '' : (profiler?.text(options.paint) ?? '') + formatRecap(result, options);
  };
}

/** Formats the host table, the notes, every failure in full, the work that was not done and the result line. Ends with a newline. */
export function formatRecap(run: RunResult, options: RecapOptions): string {
  const { paint } = options;
  const sections = [
    formatNotes(run, paint).join('\n'),
    ...formatFailures(run.failures, options),
    ...formatStopSection(run, paint),
    formatResultLine(run, paint),
  ];
  return ['', ...formatHostTable(run, paint), ...sections.flatMap((text) => (text === '' ? [] : ['', text])), ''].join(
    '\n',
  );
}

export const formatNotes = ({ notes }: RunResult, paint: Paint): readonly string[] =>
  notes.flatMap((note) => formatNote(note, paint));

export const formatStopSection = ({ stopped }: RunResult, paint: Paint): readonly string[] =>
  stopped === undefined
    ? []
    : [
        formatStop(stopped)
          .map((line) => paint('yellow', line))
          .join('\n'),
      ];

/** Formats each failure in full, in the order in which they occurred. */
export function formatFailures(
  failures: readonly KonvergeError[],
  { verbose, paint }: RecapOptions,
): readonly string[] {
  // Failures that differ only in host and duration are shown once, except with the stack traces of verbose output.
  const groups = verbose
    ? failures.map((error) => [error] as const)
    : [...groupBy(failures, (error) => stripDuration(formatFailure(error, { hosts: '' }))).values()];
  return groups.map(([error, ...others]) => {
    const names = [error, ...others].map(({ details }) => details.place?.host ?? '');
    const hosts = others.length > 0 ? { hosts: formatHostList(names) } : {};
    return formatFailure(error, { verbose, paint, ...hosts });
  });
}

function sortByHost(recap: readonly Recap[]): readonly Recap[] {
  return recap.toSorted((a, b) => compareHostNames(a.host, b.host));
}

const stripDuration = (text: string): string => text.replace(/(?<=\(exit \d+), [\d.]+ s(?=\))/, '');

/** Returns the column headers of the host table. `rescued` appears only in a run that has such a failure. */
export function recapColumns(check: boolean, hasRescued: boolean, timeHeader = 'time'): readonly string[] {
  const counts = ['ok', check ? 'would change' : 'changed', 'failed', 'unreachable', 'skipped'];
  return ['host', ...counts, ...(hasRescued ? ['rescued'] : []), timeHeader, 'round trips'];
}

/** Formats one row per host, sorted by name, and a total. */
export function formatHostTable(run: RunResult, paint: Paint, timeHeader?: string): readonly string[] {
  const { check, ms } = run;
  const recap = sortByHost(run.recap);
  if (recap.length === 0) return [];
  const sums = sumRecaps(recap);
  const hasRescued = sums.rescued > 0;
  const headers = recapColumns(check, hasRescued, timeHeader).map((text): Segment => ({ text, style: 'dim' }));
  // The total row shows the duration of the run, not the sum over hosts.
  const total = recap.length > 1 ? [buildRow({ ...sums, host: 'total', ms }, 'dim', hasRescued)] : [];
  return table([headers, ...recap.map((host) => buildRow(host, hostStyle(host), hasRescued)), ...total], paint);
}

type TableRow = Omit<Recap, 'unreachable'> & { readonly unreachable: boolean | number };

function buildRow(row: TableRow, style: Style, hasRescued: boolean): readonly Segment[] {
  return [
    { text: row.host, style },
    countCell(row.ok, 'green'),
    countCell(row.changed, 'yellow'),
    countCell(row.failed, 'red'),
    countCell(Number(row.unreachable), 'red'),
    countCell(row.skipped, 'cyan'),
    ...(hasRescued ? [countCell(row.rescued, 'yellow')] : []),
    { text: formatDuration(row.ms) },
    { text: String(row.trips) },
  ];
}

const countCell = (value: number, style: Style): Segment => ({ text: `${value}`, style: value === 0 ? 'dim' : style });

const hostStyle = ({ failed, unreachable, changed }: Recap): Style =>
  failed > 0 || unreachable ? 'red' : changed > 0 ? 'yellow' : 'green';

type Counter = Exclude<keyof Recap, 'host' | 'ms'>;

/** Adds up each counter over all hosts. */
export function sumRecaps(recap: readonly Recap[]): Readonly<Record<Counter, number>> {
  const sum = (counter: Counter): number => sumBy(recap, (host) => Number(host[counter]));
  return {
    ok: sum('ok'),
    changed: sum('changed'),
    failed: sum('failed'),
    unreachable: sum('unreachable'),
    skipped: sum('skipped'),
    rescued: sum('rescued'),
    trips: sum('trips'),
  };
}

/** Summarizes the run in one line. It ends with a `--limit` if that would complete the run. */
export function formatResultLine(run: RunResult, paint: Paint): string {
  const { recap, stopped, retry, check, exitCode, ms, summary = [] } = run;
  const hosts = formatCount(recap.length, 'host');
  const failed = recap.filter((host) => host.failed > 0 || host.unreachable);
  const changedHosts = recap.filter((host) => host.changed > 0).length;
  const { changed, rescued } = sumRecaps(recap);
  const changes = `${formatCount(changed, 'change')}${check ? ' to be made' : ''} on ${changedHosts} of ${hosts}`;
  const time = formatDuration(ms);
  if (exitCode === 130) return paint('red', `Interrupted after ${time}: ${changes}.`);
  if (failed.length > 0) {
    const notReached = stopped?.notReached.length ? `, ${stopped.notReached.length} not reached` : '';
    const hint = formatRetryHint(retry);
    const end = hint === undefined ? '.' : `; ${hint}`;
    return paint('red', `${failed.length} of ${hosts} failed${notReached}, ${changes}, in ${time}${end}`);
  }
  if (exitCode !== 0 && exitCode !== 5) {
    return paint('red', `The run failed (exit code ${exitCode}), ${changes}, in ${time}.`);
  }
  if (rescued > 0) return paint('yellow', `${changes}, ${formatCount(rescued, 'failure')} rescued, in ${time}.`);
  if (changed > 0) return paint('yellow', `${changes}, in ${time}.`);
  if (summary.length > 0) return [`Checked ${hosts} in ${time}.`, ...summary.map(oneLine)].join('\n');
  return paint('green', `Nothing to do: ${recap.length === 1 ? hosts : `all ${hosts}`} up to date, in ${time}.`);
}
