import { isPlainMap } from '../../../lib/internal.ts';

/** The types and builders of the table in vars.ts. */

export type Vars = Readonly<Record<string, unknown>>;

interface Details {
  /** The sample after one entry was dropped and, if they have free names, another was renamed. */
  readonly edited?: unknown;
  /** Vars by path that the sample needs, and that are set and reverted with it. */
  readonly with?: Vars;
  /** Matches the files that a role removes or replaces only after it has read the host. */
  readonly foundOnHost?: RegExp;
  /** Matches the lines of a host's snapshot that may stay without a note, because nothing reads them. */
  readonly inert?: RegExp;
}

export interface Entry extends Details {
  readonly outcome: 'undone' | 'kept' | 'fixed' | 'stateless';
  readonly sample: unknown;
  /** A part of the note, or of the refusal, that names what is kept. */
  readonly message?: string;
  /** Matches the lines of a host's snapshot that the note accounts for. */
  readonly stays?: RegExp;
}

/** After a revert, `site` restores the earlier state. */
export const undone = (sample: unknown, details: Details = {}): Entry => ({ outcome: 'undone', sample, ...details });

/** Something stays after a revert, and each run names it. */
export const kept = (sample: unknown, message: string, details: Details & Pick<Entry, 'stays'> = {}): Entry => ({
  outcome: 'kept',
  sample,
  message,
  ...details,
});

/** It applies when the cluster is created. `site` does not change it later, so it has nothing to undo. */
export const fixed = (sample: unknown, details: Details = {}): Entry => ({ outcome: 'fixed', sample, ...details });

/** It only affects how a command runs, or where it downloads from. */
export const stateless = (sample: unknown, details: Details = {}): Entry => ({
  outcome: 'stateless',
  sample,
  ...details,
});

export const batches = ['host', 'cluster', 'profile'] as const;

export interface Section {
  /** The samples of a batch can be set together on one lab host. Each of `refused` must be tried alone. */
  readonly batch?: (typeof batches)[number] | 'refused';
  /** Vars by path that the cluster has before and after. */
  readonly given?: Vars;
  readonly vars: Readonly<Record<string, Entry>>;
}

function merge(base: unknown, added: unknown): unknown {
  if (!isPlainMap(base) || !isPlainMap(added)) return added;
  return {
    ...base,
    ...Object.fromEntries(Object.entries(added).map(([key, value]) => [key, merge(base[key], value)])),
  };
}

/** Merges vars that are given by dotted path into `base`. */
export function withVars(base: Vars, ...byPath: readonly (Vars | undefined)[]): Vars {
  const merged = byPath
    .flatMap((vars) => Object.entries(vars ?? {}))
    .map(([path, value]) => path.split('.').reduceRight((child, key) => ({ [key]: child }), value))
    .reduce((all, added) => merge(all, added), base);
  return isPlainMap(merged) ? merged : base;
}
