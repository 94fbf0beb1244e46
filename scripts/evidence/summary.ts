import { type DeclaredTest, nameOf } from './declarations.ts';
import type { Result } from './results.ts';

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
