/**
 * What `of` itself has under a name that somebody else chose. Read plainly, every object also has what all objects inherit:
 * `constructor`, `toString` and more.
 */
export function getOwn<T>(of: Readonly<Record<string, T>>, name: string): T | undefined {
  return Object.hasOwn(of, name) ? of[name] : undefined;
}
