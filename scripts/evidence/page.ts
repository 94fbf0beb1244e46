import { markdownTable, replaceSection } from '../markdown.ts';
import { type DeclaredTest, isFaultTest, levels, nameOf } from './declarations.ts';
import { isResultOf, type Result } from './results.ts';

function describeResult({ result, finished, seconds, skippedCases }: Result): string {
  if (finished === undefined) return `${result} (earlier report)`;
  const skipped = skippedCases ? `, ${skippedCases} skipped` : '';
  return `${result} in ${seconds} s${skipped}`;
}

/** Returns feature, level, test, commit and result: one row for each feature and result of the test. */
function rowsOf(test: DeclaredTest, results: readonly Result[]): readonly (readonly string[])[] {
  const { path, proves } = test;
  const name = `\`${nameOf(path)}\``;
  return Object.entries(proves).flatMap(([feature, level]) => {
    const rows = results
      .filter((result) => isResultOf(result, test))
      .map((result) => {
        const reached = result.realPrograms && level === 'cluster with stubs' ? 'cluster with real programs' : level;
        return [feature, reached, name, result.commit, describeResult(result)];
      });
    if (rows.length > 0) return rows;
    return [[feature, level, name, '', isFaultTest(path) ? 'no recorded result' : 'part of `npm test`']];
  });
}

/** Repeats the count of the newest result, so that the page changes with the results and not with every commit. */
function describeCount(results: readonly Result[]): string {
  const newest = results
    .filter(({ count }) => count !== undefined)
    .toSorted((a, b) => (a.finished ?? '').localeCompare(b.finished ?? ''))
    .at(-1);
  if (newest?.count === undefined) return 'No recorded result is current.';
  return `Current results at commit ${newest.commit}: ${newest.count.current} of ${newest.count.total}.`;
}

/** Rewrites the count and the tables of docs/evidence.md. */
export function evidencePage(page: string, tests: readonly DeclaredTest[], results: readonly Result[]): string {
  const sortKey = ([feature, level]: readonly string[]): string =>
    `${feature?.toLowerCase()}\n${levels.findIndex((each) => each === level)}`;
  const rows = tests
    .flatMap((test) => rowsOf(test, results))
    .toSorted((a, b) => Number(sortKey(a) > sortKey(b)) - Number(sortKey(a) < sortKey(b)));
  const open = tests.flatMap((test) => {
    const { path, needs } = test;
    const own = results.filter((result) => isResultOf(result, test));
    const failures = own.filter(({ result }) => result === 'failed').map(({ commit }) => `failed at ${commit}`);
    const reasons = own.length === 0 && isFaultTest(path) ? ['no recorded result'] : failures;
    return reasons.map((reason) => [`\`${nameOf(path)}\``, needs, reason]);
  });
  const sections = {
    count: describeCount(results),
    features: markdownTable([['Feature', 'Level', 'Test', 'Commit', 'Result'], ...rows]),
    open: open.length > 0 ? markdownTable([['Test', 'Needs', 'Result'], ...open]) : 'There are none.',
  };
  return Object.entries(sections).reduce((text, [name, content]) => replaceSection(text, name, content), page);
}
