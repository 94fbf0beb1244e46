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
  /** Absent, like the next two, from a result that was taken from an earlier report. */
  finished: z.iso.datetime().optional(),
  seconds: z.number().optional(),
  skippedCases: z.number().optional(),
  /** Of the test, its helpers and what it covers. A result without one is outstanding. */
  digest: z.string().optional(),
  /** How many results were current at this commit, including this one. The page can say so without reading the source. */
  count: z.strictObject({ current: z.number(), total: z.number() }).optional(),
});

export type Result = z.output<typeof result>;

export const isResultOf = ({ test }: Result, { path }: DeclaredTest): boolean => nameOf(test) === nameOf(path);

/** Returns why a test has to run, or undefined if its last result is a pass with this digest, and on `commit` if that is given. */
export function whyOutstanding(last: Result | undefined, digest: string, commit?: string): string | undefined {
  if (last === undefined) return 'no recorded result';
  const isCurrent = last.result === 'passed' && last.digest === digest && last.commit === (commit ?? last.commit);
  return isCurrent ? undefined : `${last.result} at ${last.commit}`;
}

/** Keeps the latest result of each test with stubs, and the latest with real programs. A merge can leave several. */
export function latestResults(results: readonly Result[]): readonly Result[] {
  const keyOf = ({ test, realPrograms }: Result): string => `${nameOf(test)} ${realPrograms}`;
  const oldestFirst = results.toSorted((a, b) => (a.finished ?? '').localeCompare(b.finished ?? ''));
  const latest = new Map(oldestFirst.map((entry) => [keyOf(entry), entry]));
  return [...latest.values()].toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

export function readResults(): readonly Result[] {
  const lines = readFileSync(resultsFile, 'utf8').split('\n').filter(Boolean);
  return latestResults(lines.map((line) => result.parse(JSON.parse(line))));
}

type DigestOfTest = (test: DeclaredTest) => string;

/** Returns the latest results with this entry, which gets the count of current ones. */
export function withResult(
  results: readonly Result[],
  entry: Result,
  tests: readonly DeclaredTest[],
  digestOf: DigestOfTest,
): readonly Result[] {
  const all = latestResults([...results, entry]);
  const isCurrent = (each: Result): boolean =>
    tests.some((test) => isResultOf(each, test) && whyOutstanding(each, digestOf(test)) === undefined);
  const count = { current: all.filter(isCurrent).length, total: all.length };
  return all.map((each) => (each === entry ? { ...entry, count } : each));
}

export function recordResult(entry: Result, tests: readonly DeclaredTest[], digestOf: DigestOfTest): void {
  const lines = withResult(readResults(), entry, tests, digestOf).map((each) => `${JSON.stringify(each)}\n`);
  writeFileSync(resultsFile, lines.join(''));
}
