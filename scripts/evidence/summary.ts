import { type DeclaredTest, nameOf } from './declarations.ts';
import { newestResultOf, type Result } from './results.ts';

/** Formats seconds as `1 h 02 min 03 s`, without leading units that are zero. */
export function formatDuration(seconds: number): string {
  const [h, min, s] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60];
  const pad = (count: number): string => String(count).padStart(2, '0');
  if (h > 0) return `${h} h ${pad(min)} min ${pad(s)} s`;
  return min > 0 ? `${min} min ${pad(s)} s` : `${s} s`;
}

/** Lists the time and outcome of each result, and the total. */
export function timeTable(results: readonly Result[]): string {
  const line = (seconds: number, text: string): string => `${formatDuration(seconds).padStart(17)}  ${text}`;
  const total = results.reduce((sum, { seconds = 0 }) => sum + seconds, 0);
  return [
    ...results.map(({ test, result, seconds = 0 }) => line(seconds, `${result}  ${nameOf(test)}`)),
    line(total, 'total'),
  ].join('\n');
}

export function outstandingTable(
  tests: readonly DeclaredTest[],
  whyOutstanding: (test: DeclaredTest) => string | undefined,
): string {
  const lines = tests.flatMap((test) => {
    const reason = whyOutstanding(test);
    return reason === undefined ? [] : [`  ${nameOf(test.path).padEnd(24)} ${test.needs.padEnd(20)} ${reason}`];
  });
  return [`${lines.length} of ${tests.length} tests have not passed on this commit`, ...lines].join('\n');
}

const describeNeeds = ({ needs, releaseBinaries }: DeclaredTest): string =>
  releaseBinaries === undefined ? needs : `${needs}; release binaries of ${releaseBinaries.join(', ')}`;

const formatRow = ([name = '', version = '', result = '', duration = '', needs = '']: readonly string[]): string =>
  `${name.padEnd(24)} ${version.padEnd(8)} ${result.padEnd(6)} ${duration.padStart(15)}  ${needs}`.trimEnd();

/** Lists each test with its last result, oldest first. A commit whose version is unknown stands for that version. */
export function lastResultsTable(
  tests: readonly DeclaredTest[],
  results: readonly Result[],
  versionAt: (commit: string) => string | undefined,
): string {
  const rows = tests.map((test) => {
    const last = newestResultOf(test, results);
    const version = last && versionAt(last.commit);
    return { test, last, version, age: `${version ?? ''} ${last?.finished ?? ''}` };
  });
  const oldestFirst = rows.toSorted((a, b) => a.age.localeCompare(b.age, 'en', { numeric: true }));

  const cells = oldestFirst.map(({ test, last, version }) => [
    nameOf(test.path),
    version ?? last?.commit ?? '',
    last?.result ?? 'none',
    last?.seconds === undefined ? '' : formatDuration(last.seconds),
    describeNeeds(test),
  ]);
  const total = rows.reduce((sum, { last }) => sum + (last?.seconds ?? 0), 0);
  return [['Test', 'Version', 'Result', 'Duration', 'Needs'], ...cells, ['Total', '', '', formatDuration(total)]]
    .map(formatRow)
    .join('\n');
}
