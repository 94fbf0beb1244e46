import { isSecret } from './secret.ts';

/**
 * Nobody who reads them can tell the two apart. Stricter than `isDeepStrictEqual`: the order of keys counts, as it does for a template,
 * and what may hide something (a secret, an instance of a class) is the same only as itself.
 */
export function isSameData(one: unknown, other: unknown): boolean {
  if (Object.is(one, other)) return true;
  if (Array.isArray(one) && Array.isArray(other)) {
    return one.length === other.length && one.every((item, i) => isSameData(item, other[i]));
  }
  return isPlain(one) && isPlain(other) && isSameData(Object.entries(one), Object.entries(other));
}

const isPlain = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype && !isSecret(value);
