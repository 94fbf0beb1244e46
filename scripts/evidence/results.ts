import { readFileSync, writeFileSync } from 'node:fs';
import { z } from 'zod';
import { type DeclaredTest, nameOf } from './declarations.ts';

export const resultsFile = 'test/results.jsonl';

const result = z.strictObject({
  test: z.string(),
  /** Whether KONVERGE_LAB_PROGRAMS was set. */
  realPrograms: z.boolean(),
  result: z.enum(['passed', 'failed']),
  commit: z.string().regex(/^[0-9a-f]{8,40}$/),
  /** konverge's version at that commit. */
  version: z.string().optional(),
  /** Absent, like the next two, from a result that was taken from an earlier report. */
  finished: z.iso.datetime().optional(),
  seconds: z.number().optional(),
  skippedCases: z.number().optional(),
});

export type Result = z.output<typeof result>;

export const isResultOf = ({ test }: Result, { path }: DeclaredTest): boolean => nameOf(test) === nameOf(path);

/** Returns why a test has to run, or undefined if its last result is a pass on this commit. */
export function whyOutstanding(last: Result | undefined, commit: string | undefined): string | undefined {
  if (last === undefined) return 'no recorded result';
  return last.result === 'passed' && last.commit === commit ? undefined : `${last.result} at ${last.commit}`;
}

const byTime = (a: Result, b: Result): number => (a.finished ?? '').localeCompare(b.finished ?? '');

/** Returns the latest result of a test, whether with stubs or with real programs. */
export const newestResultOf = (test: DeclaredTest, results: readonly Result[]): Result | undefined =>
  results
    .filter((each) => isResultOf(each, test))
    .toSorted(byTime)
    .at(-1);

/** Keeps the latest result of each test with stubs, and the latest with real programs. A merge can leave several. */
export function latestResults(results: readonly Result[]): readonly Result[] {
  const keyOf = ({ test, realPrograms }: Result): string => `${nameOf(test)} ${realPrograms}`;
  const oldestFirst = results.toSorted(byTime);
  const latest = new Map(oldestFirst.map((entry) => [keyOf(entry), entry]));
  return [...latest.values()].toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

export function readResults(): readonly Result[] {
  const lines = readFileSync(resultsFile, 'utf8').split('\n').filter(Boolean);
  return latestResults(lines.map((line) => result.parse(JSON.parse(line))));
}

export function recordResult(entry: Result): void {
  const lines = latestResults([...readResults(), entry]).map((each) => `${JSON.stringify(each)}\n`);
  writeFileSync(resultsFile, lines.join(''));
}
