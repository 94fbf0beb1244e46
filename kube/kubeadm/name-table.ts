import { parseVersion } from '../../lib/internal.ts';

/** The type of a flag or field. `pairs` is `key=value,…` in a flag, and a map of strings in a configuration file. */
export type ValueType =
  'boolean' | 'integer' | 'number' | 'duration' | 'address' | 'pairs' | 'text' | 'list' | 'section' | 'other';

/** A flag, field, feature gate or admission plugin, with the minor versions that have it. */
export interface KnownName<T extends string> {
  readonly type: T;
  /** The first minor version that has it, such as 31; 0 if it is older than the table. */
  readonly since: number;
  /** The first minor version that no longer has it, or Infinity. */
  readonly removed: number;
}

export type NameTable<T extends string> = ReadonlyMap<string, KnownName<T>>;

/**
 * Returns a function that parses lists of names on first use. Names are separated by whitespace. `name>=31` was added in
 * 1.31, and `name<34` was removed in 1.34.
 */
export function nameTable<T extends string>(
  ...lists: readonly Readonly<Partial<Record<T, string>>>[]
): () => NameTable<T> {
  const table = new Map<string, KnownName<T>>();
  const add = (type: T, names = ''): void => {
    for (const [, name = '', since = 0, removed = Infinity] of names.matchAll(/([\w.-]+)(?:>=(\d+))?(?:<(\d+))?/g)) {
      table.set(name, { type, since: Number(since), removed: Number(removed) });
    }
  };
  return () => {
    if (table.size > 0) return table;
    for (const list of lists) for (const type in list) add(type, list[type]);
    return table;
  };
}

/** Whether this Kubernetes version has the name. */
export function existsIn({ since, removed }: KnownName<string>, version: string): boolean {
  const { minor } = parseVersion(version);
  return since <= minor && minor < removed;
}
