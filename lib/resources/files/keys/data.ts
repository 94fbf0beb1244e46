// The content of a JSON, YAML or TOML file as data, and what an editor of such a format provides.

import type { Splice } from './splice.ts';

export type KeyPath = readonly string[];

/** Maps compare without regard to order, and accept any key. A symbol is a scalar that equals no desired value. */
export type Data = string | number | bigint | boolean | symbol | null | readonly Data[] | DataMap;
export type DataMap = ReadonlyMap<string, Data>;

/** What happens to the keys of one map. */
export type Patch = ReadonlyMap<string, KeyChange>;

export type KeyChange =
  | { readonly kind: 'remove' }
  | { readonly kind: 'set'; readonly value: Data }
  /** The key has a map, and keeps it. */
  | { readonly kind: 'edit'; readonly patch: Patch };

export interface Format {
  /** Such as `JSON`. */
  readonly name: string;
  /** @throws UneditableText */
  parse(text: string): ParsedText;
}

export interface ParsedText {
  /** An empty text is an empty map. */
  readonly data: Data;
  /**
   * Returns all changes to the text, whose new lines end in `eol`. The caller parses the result, and rejects it unless
   * it has the patched data.
   */
  edit(patch: Patch, eol: string): readonly Splice[];
}

/** The value of a key that its map has twice, in a format whose readers disagree on which one counts. */
export const repeatedKey = Symbol('repeated key');

/** The message continues a sentence that starts with the file's path. It quotes no value, which may be a secret. */
export class UneditableText extends Error {
  readonly fix: string;

  constructor(message: string, fix = 'correct the file, or manage all of it with file()') {
    super(message);
    this.fix = fix;
  }
}

export const isMap = (data: Data | undefined): data is DataMap => data instanceof Map;
export const isList = (data: Data | undefined): data is readonly Data[] => Array.isArray(data);

/** Converts the result of a parser. */
export function toData(value: unknown): Data {
  if (value === null || value === undefined) return null;
  if (typeof value === 'number') return value === 0 ? 0 : value;
  if (typeof value === 'string' || typeof value === 'boolean') return value;
  if (typeof value === 'bigint' || typeof value === 'symbol') return value;
  if (Array.isArray(value)) return value.map(toData);
  if (value instanceof Date) return Symbol.for(value.toISOString());
  return new Map(Object.entries(value).map(([key, child]) => [key, toData(child)]));
}

export const dataAt = (data: Data | undefined, path: KeyPath): Data | undefined =>
  path.reduce((parent, key) => (isMap(parent) ? parent.get(key) : undefined), data);

/** Returns the keys that a patch sets. */
export const valuesOf = (patch: Patch): DataMap =>
  new Map([...patch].flatMap(([key, change]) => (change.kind === 'set' ? [[key, change.value] as const] : [])));

/** `known` has the pairs that were found equal. Through YAML's aliases, a small file can have one map a billion times. */
export function isSameData(a: Data | undefined, b: Data | undefined, known = new Map<Data, Data>()): boolean {
  if (Object.is(a, b)) return true;
  if (a === undefined || b === undefined) return false;
  if (known.get(a) === b) return true;
  const isSame = isMap(a)
    ? isMap(b) && a.size === b.size && [...a].every(([key, child]) => isSameData(child, b.get(key), known))
    : isList(a) && isList(b) && a.length === b.length && a.every((item, i) => isSameData(item, b[i], known));
  if (isSame) known.set(a, b);
  return isSame;
}

/** The items from `start` to before `end` of a list are replaced. */
export interface ListChange {
  readonly start: number;
  readonly end: number;
  readonly items: readonly Data[];
}

/** Leaves out the equal items at both ends, so that they keep their text and their comments. */
export function compareLists(before: readonly Data[], after: readonly Data[]): ListChange {
  const shorter = Math.min(before.length, after.length);
  let start = 0;
  while (start < shorter && isSameData(before[start], after[start])) start += 1;
  let kept = 0;
  while (start + kept < shorter && isSameData(before.at(-1 - kept), after.at(-1 - kept))) kept += 1;
  return { start, end: before.length - kept, items: after.slice(start, after.length - kept) };
}

export const repeatedKeyError = (path: KeyPath): UneditableText =>
  new UneditableText(`has the key ${formatPath(path)} twice`, 'remove one of the two');

/** Whether a text can be written on one line without escapes. */
export const isPrintable = (text: string): boolean => !/[\p{Cc}\u2028\u2029\ufeff\ufffe\uffff]/u.test(text);

/** Names a key in ids and messages, such as `log-opts."max.size"`. */
export const formatPath = (path: KeyPath): string =>
  path.map((key) => (/^[\w-]+$/.test(key) ? key : quoteString(key))).join('.');

/** Returns a string in double quotes, with escapes that JSON, YAML and TOML all read. */
export const quoteString = (text: string): string =>
  JSON.stringify(text).replaceAll(
    /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
