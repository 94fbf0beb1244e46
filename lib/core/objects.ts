import { isSecret, reveal } from './secret.ts';

/** Returns an own property. Use it for user-supplied keys, which may name an inherited member such as `constructor`. */
export function getOwn<T>(record: Readonly<Record<string, T>>, key: string): T | undefined {
  return Object.hasOwn(record, key) ? record[key] : undefined;
}

/**
 * Compares deeply, and more strictly than `isDeepStrictEqual`: key order matters, as it does for a template, and values
 * with hidden state (secrets, class instances) are compared by identity.
 */
export function isSameData(a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) return true;
  if (Array.isArray(a) && Array.isArray(b)) {
    return a.length === b.length && a.every((item, i) => isSameData(item, b[i]));
  }
  return isPlainObject(a) && isPlainObject(b) && isSameData(Object.entries(a), Object.entries(b));
}

const isPlainObject = (value: unknown): value is object =>
  isObject(value) && Object.getPrototypeOf(value) === Object.prototype && !isSecret(value);

export const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

type PlainMap = Readonly<Record<string, unknown>>;

/** Whether the value is a map of data, as opposed to a scalar, a list or a secret. */
export const isPlainMap = (value: unknown): value is PlainMap =>
  isObject(value) && !Array.isArray(value) && !isSecret(value);

/** Merges maps at any depth. Any other value in `override`, including a list, replaces the one in `base`. */
export function deepMerge(base: PlainMap, override: PlainMap): PlainMap {
  const merged = Object.entries(override).map(([key, value]) => {
    const current = getOwn(base, key);
    return [key, isPlainMap(current) && isPlainMap(value) ? deepMerge(current, value) : value] as const;
  });
  return { ...base, ...Object.fromEntries(merged) };
}

/** Returns a copy of JSON data with its secrets in plain text. */
export function revealAll(value: unknown): unknown {
  if (isSecret(value)) return reveal(value);
  if (Array.isArray(value)) return value.map(revealAll);
  if (!isPlainMap(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, child]) => [key, revealAll(child)]));
}

/** Follows own properties along `path`. Returns undefined if one is missing. */
export function getAtPath(value: unknown, [key, ...rest]: readonly (string | number)[]): unknown {
  if (key === undefined) return value;
  return isObject(value) && Object.hasOwn(value, key) ? getAtPath(Reflect.get(value, key), rest) : undefined;
}

/** Returns a copy without the keys whose value is undefined. */
export function omitUndefined<T extends object>(fields: T): { [K in keyof T]?: Exclude<T[K], undefined> };
export function omitUndefined(fields: object): object {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}

/** Groups items by key, in order of first appearance. Unlike that of `Map.groupBy`, its type says that no group is empty. */
export function groupBy<T, K>(items: Iterable<T>, toKey: (item: T) => K): ReadonlyMap<K, readonly [T, ...T[]]> {
  const groups = new Map<K, [T, ...T[]]>();
  for (const item of items) {
    const key = toKey(item);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}
