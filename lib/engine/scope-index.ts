// Finds the resources that may concern another one, so that a run need not compare all pairs.

import { ancestorsOf, topPaths } from '../resources/files/path-ancestors.ts';

/** What a resource manages. Two scopes meet if they share a name or a path, or if one has a path below one of the other. */
export interface Scope {
  readonly names: readonly string[];
  readonly paths: readonly string[];
}

/** Follows a growing list. An entry is indexed by the first search after it, so a run without changes indexes none. */
export class ScopeIndex<Entry> {
  readonly #entries: readonly Entry[];
  readonly #scopeOf: (entry: Entry) => Scope;
  /** The positions of the entries, by `name NAME`, `at PATH` and `below PATH`. */
  readonly #positions = new Map<string, number[]>();
  #indexedCount = 0;

  constructor(entries: readonly Entry[], scopeOf: (entry: Entry) => Scope) {
    this.#entries = entries;
    this.#scopeOf = scopeOf;
  }

  /** Returns the entries whose scope meets this one, in the order of the list. */
  find({ names, paths }: Scope): readonly { readonly entry: Entry; readonly position: number }[] {
    if (this.#entries.length === 0) return [];
    this.#addNewEntries();

    const keys = [
      ...names.map((name) => `name ${name}`),
      ...topPaths(paths).flatMap((path) => [`below ${path}`, ...[path, ...ancestorsOf(path)].map((at) => `at ${at}`)]),
    ];
    const positions = new Set([...new Set(keys)].flatMap((key) => this.#positions.get(key) ?? []));
    return [...positions]
      .toSorted((a, b) => a - b)
      .flatMap((position) => {
        const entry = this.#entries[position];
        return entry === undefined ? [] : [{ entry, position }];
      });
  }

  /** Call it after entries were removed from the list. */
  reset(): void {
    this.#positions.clear();
    this.#indexedCount = 0;
  }

  #addNewEntries(): void {
    for (const entry of this.#entries.slice(this.#indexedCount)) {
      const { names, paths } = this.#scopeOf(entry);
      const keys = [
        ...names.map((name) => `name ${name}`),
        ...topPaths(paths).flatMap((path) => [`at ${path}`, ...ancestorsOf(path).map((above) => `below ${above}`)]),
      ];
      for (const key of new Set(keys)) this.#positions.getOrInsertComputed(key, () => []).push(this.#indexedCount);
      this.#indexedCount += 1;
    }
  }
}
