import { formatCount } from '../core/count.ts';
import type { KonvergeError } from '../core/errors.ts';
import { groupBy } from '../core/objects.ts';
import { withNoteId } from '../core/warning.ts';
import { type Recap, type RunEvent, type StoppedRun, type Undeclared } from './events.ts';
import { formatFailure } from './failure.ts';
import { formatDuration } from './format.ts';
import { formatHostList } from './host-names.ts';
import { formatHostTable, sumRecaps } from './host-table.ts';
import { createNoteCollector, formatNote, type SharedNote } from './notes.ts';
import type { Paint } from './paint.ts';
import { oneLine } from './printable.ts';
import { createProfiler } from './profile.ts';
import { formatRetryHint, formatStop } from './stopped.ts';
import { formatUndeclared, formatUndeclaredCount } from './undeclared.ts';

export interface RunResult {
  readonly recap: readonly Recap[];
  readonly failures: readonly KonvergeError[];
  readonly notes: readonly SharedNote[];
  readonly undeclared?: readonly Undeclared[];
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
  /** The width of the terminal, if there is one. */
  readonly columns?: number | undefined;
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
  let playbook = '';
  return (event) => {
    notes.show(event);
    if (event.type === 'run-start') ({ check, playbook } = event);
    if (event.type === 'host-failed') failures.push(event.error.at({ host: event.host }));
    if (event.type === 'role-start') roles.add(event.role);
    if (event.type === 'summary' && event.role === [...roles][0]) summaries.add(event.text);
    if (event.type !== 'run-end') return undefined;

    // In `verify`, the checks of the add-ons follow the role that has the summary.
    const hasOnePurpose = roles.size === 1 || [...roles][0] === playbook;
    return { ...event, failures, notes: notes.notes(), check, summary: hasOnePurpose ? [...summaries] : [] };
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
    formatUndeclared(run.undeclared),
    ...formatFailures(run.failures, options),
    ...formatStopSection(run, paint),
    formatResultLine(run, paint),
  ];
  return [
    '',
    ...formatHostTable(run, options),
    ...sections.flatMap((text) => (text === '' ? [] : ['', text])),
    '',
  ].join('\n');
}

export const formatNotes = ({ notes }: RunResult, paint: Paint): readonly string[] =>
  notes.flatMap((note) => formatNote({ ...note, text: withNoteId(note.text, note.id) }, paint));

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

const stripDuration = (text: string): string => text.replace(/(?<=\(exit \d+), [\d.]+ s(?=\))/, '');

/** Summarizes the run in one line. It ends with a `--limit` if that would complete the run. */
export function formatResultLine(run: RunResult, paint: Paint): string {
  const { recap, stopped, retry, check, exitCode, ms, summary = [], undeclared = [] } = run;
  const hosts = formatCount(recap.length, 'host');
  const failed = recap.filter((host) => host.failed > 0 || host.unreachable);
  const changedHosts = recap.filter((host) => host.changed > 0).length;
  const { changed, rescued } = sumRecaps(recap);
  const left = undeclared.length > 0 ? `, ${formatUndeclaredCount(undeclared)}` : '';
  const changes = `${formatCount(changed, 'change')}${check ? ' to be made' : ''} on ${changedHosts} of ${hosts}${left}`;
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
  if (changed + undeclared.length > 0) return paint('yellow', `${changes}, in ${time}.`);
  if (run.notes.some(({ drift }) => drift))
    return paint('yellow', `${changes}, in ${time}. The notes name differences that remain.`);
  if (summary.length > 0) return [`Checked ${hosts} in ${time}.`, ...summary.map(oneLine)].join('\n');
  return paint('green', `Nothing to do: ${recap.length === 1 ? hosts : `all ${hosts}`} up to date, in ${time}.`);
}
