import { stripVTControlCharacters } from 'node:util';
import type { RunEvent } from '../events.ts';
import { formatBriefFailure } from '../failure.ts';
import { sumBy } from '../format.ts';
import { formatHostTable } from '../host-table.ts';
import { createProfiler } from '../profile.ts';
import {
  createResultCollector,
  formatFailures,
  formatNotes,
  formatResultLine,
  formatStopSection,
  type RecapFormatterOptions,
  type RunResult,
} from '../recap.ts';
import { formatUndeclared } from '../undeclared.ts';
import { displayWidth } from '../width.ts';
import { wrapText } from '../wrap.ts';
import { createChangeList } from './change-list.ts';
import type { ScreenSize } from './screen.ts';

export interface SummaryOptions extends RecapFormatterOptions {
  readonly diff: boolean;
}

export interface Summary {
  show(event: RunEvent): void;
  /** Returns the text that ends the run. Before `run-end`, it has only the changes so far. */
  text(size: ScreenSize): string;
}

/**
 * Collects the last screen of a run. What matters most comes last, where a long host table cannot push it off the
 * screen: the table, the changes, the notes, the failures, the work that was not done, and the result line.
 */
export function createSummary(options: SummaryOptions): Summary {
  const { paint, verbose, diff, profile } = options;
  // With `--verbose`, each diff was printed when it occurred.
  const changes = createChangeList({ paint, diff: diff && !verbose });
  const profiler = profile ? createProfiler() : undefined;
  const collectResult = createResultCollector();
  const finishedAt = new Map<string, number>();
  let result: RunResult | undefined;
  return {
    show(event) {
      changes.show(event);
      profiler?.show(event);
      if (event.type === 'role-end' || event.type === 'host-failed') finishedAt.set(event.host, event.at);
      result ??= collectResult(event);
    },
    text(size) {
      if (result === undefined) return joinSections([changes.lines(size.columns).join('\n')]);
      // The recap's own time is the sum of a host's roles, without its login, prefetching and waits for other hosts.
      const recap = result.recap.map((row) => ({ ...row, ms: finishedAt.get(row.host) ?? 0 }));
      return joinSections([
        formatHostTable({ ...result, recap }, { ...size, paint, timeHeader: 'finished after' }).join('\n'),
        changes.lines(size.columns).join('\n'),
        profiler?.text(paint).trim() ?? '',
        wrapText(formatNotes(result, paint).join('\n'), size.columns),
        formatUndeclared(result.undeclared, size.columns),
        ...formatOutcome(result, size, options),
      ]);
    },
  };
}

/** Formats the failures and the result line. The first error is repeated in short if it would scroll off the screen. */
function formatOutcome(result: RunResult, size: ScreenSize, options: SummaryOptions): readonly string[] {
  const { paint, verbose } = options;
  const wrap = (text: string): string => wrapText(text, size.columns);
  const [first] = result.failures;
  const failures = formatFailures(result.failures, options).map((text) => (verbose ? text : wrap(text)));
  const ending = [...formatStopSection(result, paint), formatResultLine(result, paint)].map(wrap);
  // `size` leaves two lines free, which the hint for `--resume` and the shell's prompt take.
  const fits = countRows([...failures, ...ending].join('\n\n'), size.columns) <= size.lines;
  if (first === undefined || fits) return [...failures, ...ending];
  return [
    ...failures,
    `${paint('bold', 'The first error, in full above:')}\n${wrap(formatBriefFailure(first, paint))}`,
    ...ending,
  ];
}

/** Returns the height of text on a terminal that wraps long lines. */
function countRows(text: string, columns: number): number {
  const lines = stripVTControlCharacters(text).split('\n');
  return sumBy(lines, (line) => Math.max(1, Math.ceil(displayWidth(line) / columns)));
}

const joinSections = (sections: readonly string[]): string =>
  sections.flatMap((section) => (section === '' ? [] : [`\n${section}\n`])).join('');
