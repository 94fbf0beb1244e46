import type { Problem } from '../../lib/index.ts';

export type Path = Problem['path'];

/** What is wrong with a value, before its var and host are known. */
export interface Finding {
  readonly message: string;
  readonly fix: string;
  readonly severity?: 'note';
}

/** A value that cannot work. */
export const error = (message: string, fix: string): Finding => ({ message, fix });

/** A value that may work, or that has no effect. */
export const note = (message: string, fix: string): Finding => ({ message, fix, severity: 'note' });

/** Returns the finding as a problem of the var at `path`, or nothing if there is no finding. */
export const at = (path: Path, finding: Finding | false | undefined): readonly Problem[] =>
  finding === undefined || finding === false ? [] : [{ ...finding, path }];

export const hasError = (problems: readonly Problem[]): boolean =>
  problems.some(({ severity }) => severity === undefined);
