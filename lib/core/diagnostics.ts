import { type Diagnostic, refused } from './errors.ts';

/** Returns the problem as a list if `condition` holds, or else an empty list. */
export const problemIf = (condition: boolean, problem: Diagnostic): readonly Diagnostic[] =>
  condition ? [problem] : [];

/** Reports all failed checks of a host in one error. @throws Refused unless the list is empty */
export function assertNoProblems(problems: readonly Diagnostic[]): void {
  const [first] = problems;
  if (first === undefined) return;
  if (problems.length === 1) throw refused(first.message, { fix: first.fix });
  throw refused(`${problems.length} preflight checks failed`, {
    said: problems.map(({ message, fix }) => `${message}\n  → ${fix}`).join('\n'),
    fix: 'fix each of them, then run again',
  });
}
