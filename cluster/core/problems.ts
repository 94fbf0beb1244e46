import type { Problem } from '../../lib/index.ts';

export type Path = Problem['path'];

/** A value that cannot work. `at` adds the path of its var. */
export const error = (message: string, fix: string): Problem => ({ message, fix, path: [] });

/** A value that may work, or that has no effect. */
export const note = (message: string, fix: string): Problem => ({ message, fix, severity: 'note', path: [] });

/** A value that is wrong for most users. It refuses the run, unless the project accepts the id. */
export const fault = (faultId: string, message: string, fix: string): Problem => ({ ...note(message, fix), faultId });

/** Returns the problems that were found, if any, with `path` in front of their own. */
export const at = (path: Path, found: Problem | readonly Problem[] | false | undefined): readonly Problem[] =>
  [found || []].flat().map((problem) => ({ ...problem, path: [...path, ...problem.path] }));

export const hasError = (problems: readonly Problem[]): boolean =>
  problems.some(({ severity }) => severity === undefined);

/** Drops the error, whose message may quote the input. */
export function attempt<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch {
    return undefined;
  }
}
