import type { Diagnostic } from './errors.ts';
import { warn } from './warning.ts';

/** Input that is wrong for most users, and intended by some. */
export interface Mistake extends Diagnostic {
  /** The source location, as `file:line`. */
  readonly at?: string | undefined;
}

/** Reports a probable mistake as a note. */
export function reportMistake({ message, fix, at }: Mistake): void {
  warn(`${at === undefined ? '' : `${at}: `}${message}; ${fix}`);
}
