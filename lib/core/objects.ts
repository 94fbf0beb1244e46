import { isSecret } from './secret.ts';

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
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype && !isSecret(value);
