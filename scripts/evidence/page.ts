import { markdownTable, replaceSection } from '../markdown.ts';
import { type DeclaredTest, isScenario, nameOf } from './declarations.ts';
import { isResultOf, type Result } from './results.ts';

const describeResult = ({ result, seconds = 0, realPrograms }: Result): string =>
  `${result} in ${Math.round(seconds / 60)} min, with ${realPrograms ? 'release binaries' : 'stubs'}`;

/** A scenario has a second row if it has also run with KONVERGE_LAB_PROGRAMS. */
function rowsOf(test: DeclaredTest, results: readonly Result[]): readonly (readonly string[])[] {
  const start = [`\`${nameOf(test.path)}\``, Object.keys(test.proves).join('; ')];
  const own = results.filter((result) => isResultOf(result, test));
  if (own.length === 0) return [[...start, '', 'no recorded result']];
  return own.map((result) => [...start, result.version ?? '', describeResult(result)]);
}

/** Rewrites the table of scenarios in docs/evidence.md. */
export function evidencePage(page: string, tests: readonly DeclaredTest[], results: readonly Result[]): string {
  const rows = tests.filter(({ path }) => isScenario(path)).flatMap((test) => rowsOf(test, results));
  return replaceSection(page, 'scenarios', markdownTable([['Scenario', 'Cluster', 'Version', 'Result'], ...rows]));
}
