import type { Diagnostic } from '../../lib/index.ts';
import type { CheckName } from './vars.ts';

/** The problems that each check has found. */
export type Results = Readonly<Partial<Record<CheckName, readonly Diagnostic[]>>>;

export interface Verdict {
  readonly problems: readonly Diagnostic[];
  readonly notes: readonly string[];
}

/** Their fixes do not offer `preflight.ignore`: two have a setting of their own, and the others protect a running node. */
const withoutHint: ReadonlySet<string> = new Set<CheckName>(['resources', 'clock', 'nodeName', 'version', 'endpoint']);

const addHint = (name: string, problem: Diagnostic): Diagnostic =>
  withoutHint.has(name)
    ? problem
    : { ...problem, fix: `${problem.fix}; to continue anyway, add ${name} to preflight.ignore` };

/** Turns the problems of the checks in `preflight.ignore` into notes. */
export function applyIgnore(results: Results, ignore: readonly string[]): Verdict {
  const all = Object.entries(results).flatMap(([name, problems]) => problems.map((problem) => ({ name, problem })));
  return {
    problems: all.filter(({ name }) => !ignore.includes(name)).map(({ name, problem }) => addHint(name, problem)),
    notes: all.filter(({ name }) => ignore.includes(name)).map(({ problem }) => `ignored: ${problem.message}`),
  };
}
