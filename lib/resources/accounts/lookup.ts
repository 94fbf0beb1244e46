/** Returns the first field of an entry in passwd(5), shadow(5) or group(5). */
export const nameOf = (entry: string): string => entry.split(':', 1)[0] ?? '';

/**
 * Maps each of the distinct keys of one `getent` call to its entry, or to `''` if it has none. A directory such as Active
 * Directory may answer with another spelling of a name. The keys that such an entry may belong to are left out.
 */
export function indexEntries(keys: readonly string[], entries: readonly string[]): ReadonlyMap<string, string> {
  // getent answers in the order of the keys, and prints nothing for a missing one.
  if (entries.length === keys.length) return new Map(keys.map((key, i) => [key, entries[i] ?? '']));

  const found = new Map<string, string>();
  for (const key of keys) {
    const entry = entries[found.size];
    if (entry !== undefined && entry.split(':', 3)[/^\d+$/.test(key) ? 2 : 0] === key) found.set(key, entry);
  }
  return found.size < entries.length ? found : new Map(keys.map((key) => [key, found.get(key) ?? '']));
}
