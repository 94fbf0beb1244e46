import { markdownTable, replaceSection } from '../markdown.ts';
import { type DeclaredTest, isFaultTest, levels, nameOf } from './declarations.ts';
import type { Result } from './results.ts';

function describeResult({ result, finished, seconds, skippedCases }: Result): string {
  if (finished === undefined) return `${result} (earlier report)`;
  const skipped = skippedCases ? `, ${skippedCases} skipped` : '';
  return `${result} in ${seconds} s${skipped}`;
}

/** Returns feature, level, test, commit and result: one row for each feature and result of the test. */
function rowsOf({ path, proves }: DeclaredTest, results: readonly Result[]): readonly (readonly string[])[] {
  const name = `\`${nameOf(path)}\``;
  return Object.entries(proves).flatMap(([feature, level]) => {
    const rows = results
      .filter(({ test }) => test === path)
      .map((result) => {
        const reached = result.realPrograms && level === 'cluster with stubs' ? 'cluster with real programs' : level;
        return [feature, reached, name, result.commit, describeResult(result)];
      });
    if (rows.length > 0) return rows;
    return [[feature, level, name, '', isFaultTest(path) ? 'no recorded result' : 'part of `npm test`']];
  });
}

/** Rewrites the tables of docs/evidence.md. */
export function evidencePage(page: string, tests: readonly DeclaredTest[], results: readonly Result[]): string {
  const sortKey = ([feature, level]: readonly string[]): string =>
    `${feature?.toLowerCase()}\n${levels.findIndex((each) => each === level)}`;
  const rows = tests
    .flatMap((test) => rowsOf(test, results))
    .toSorted((a, b) => Number(sortKey(a) > sortKey(b)) - Number(sortKey(a) < sortKey(b)));
  const open = tests.flatMap(({ path, needs }) => {
    const own = results.filter(({ test }) => test === path);
    const failures = own.filter(({ result }) => result === 'failed').map(({ commit }) => `failed at ${commit}`);
    const reasons = own.length === 0 && isFaultTest(path) ? ['no recorded result'] : failures;
    return reasons.map((reason) => [`\`${nameOf(path)}\``, needs, reason]);
  });
  return replaceSection(
    replaceSection(page, 'features', markdownTable([['Feature', 'Level', 'Test', 'Commit', 'Result'], ...rows])),
    'open',
    open.length > 0 ? markdownTable([['Test', 'Needs', 'Result'], ...open]) : 'There are none.',
  );
}
