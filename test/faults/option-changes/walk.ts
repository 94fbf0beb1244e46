// The description of a resource for option-changes.servers.test.ts.

import type { Ensurable, Script } from '../../../lib/index.ts';
import type { Machine } from '../../lib/resources/machine.ts';

/** How a host may end that differs from a new one. Without it, the two must be equal. */
export type Difference =
  /** A note of the run matches. */
  | { readonly note: RegExp }
  /** The run fails with this message, and leaves the host as it was. */
  | { readonly error: RegExp }
  /** The run makes its changes, and then fails with this message. */
  | { readonly fault: RegExp }
  /** The manual says so. Each line of the snapshots that differs matches `only`. */
  | { readonly only: RegExp; readonly because: string };

/** Changes an option from its value in `base` and `with` to `to`, and on a second host back again. */
export interface OptionChange {
  readonly to: unknown;
  /** Options for both declarations. */
  readonly with?: object;
  /** Options that change along with this one. */
  readonly and?: object;
  /** Prepares each new host, after the resource's own `prepare`. */
  readonly prepare?: Script;
  readonly forward?: Difference;
  readonly back?: Difference;
  /** For `forward` and `back`. */
  readonly both?: Difference;
  /** Two new hosts are equal with either value. Otherwise they must differ, or the comparison would prove nothing. */
  readonly hasNoEffect?: true;
  /** A new host fails with the new value, so there is no way back. */
  readonly failsNewHost?: RegExp;
}

export interface Walk {
  /** Default: a sandbox. */
  readonly host?: () => Promise<Machine>;
  readonly prepare?: Script;
  /** Runs between the first declaration and its change. */
  readonly meanwhile?: Script;
  /** Prints the state that is not in files. */
  readonly observe?: Script;
  /** Paths that differ between any two hosts. `observe` prints what matters of them. */
  readonly ignore?: RegExp;
  readonly base?: object;
  declare(options: never): Ensurable;
  /** By the option's name, or by the position of an argument, such as `(1)`. A text says why it is not changed. */
  readonly options: Readonly<Record<string, OptionChange | readonly OptionChange[] | string>>;
}

/** By the name of the export. A text says why none of its options is changed. */
export type Walks = Readonly<Record<string, Walk | string>>;

/** A script, job or service of a case appends a word to this file when it starts. `--check` must have that word. */
export const activityLog = '/run/activity';

export const documented = (only: RegExp, because: string): Difference => ({ only, because });

export const withoutEffect = (to: unknown): OptionChange => ({ to, hasNoEffect: true });

export const isIdentity = 'it is a part of the id, so another value declares another resource';
