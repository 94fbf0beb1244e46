// The content of a JSON, YAML or TOML file as data, and what an editor of such a format provides.

export type KeyPath = readonly string[];

/** Maps compare without regard to order, and accept any key. A symbol is a scalar that equals no desired value. */
export type Data = string | number | bigint | boolean | symbol | null | readonly Data[] | DataMap;
export type DataMap = ReadonlyMap<string, Data>;

/** Edits text in place. The caller parses each result, and rejects it unless only the key has changed. */
export interface Format {
  /** Such as `JSON`. */
  readonly name: string;
  /** An empty text is an empty map. @throws UneditableText */
  read(text: string): Data;
  /** Sets a key, and adds the maps above it that are missing. Lines that it adds end in `eol`. */
  set(text: string, path: KeyPath, value: Data, eol: string): string;
  /** Removes a key that exists. */
  remove(text: string, path: KeyPath): string;
}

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

/** Returns a copy in which the key has this value, or is missing if that is undefined. */
export function withData(data: Data | undefined, [key = '', ...rest]: KeyPath, value: Data | undefined): DataMap {
  const copy = new Map(isMap(data) ? data : []);
  const child = rest.length === 0 ? value : withData(copy.get(key), rest, value);
  if (child === undefined) copy.delete(key);
  else copy.set(key, child);
  return copy;
}

/** Wraps `value` in a map for each key of `path`. */
export const nest = (path: KeyPath, value: Data): Data => (path.length === 0 ? value : withData(null, path, value));

export const startsWith = (path: readonly (string | number)[], prefix: readonly (string | number)[]): boolean =>
  prefix.every((key, i) => path[i] === key);

/** Names a key in ids and messages, such as `log-opts."max.size"`. */
export const formatPath = (path: KeyPath): string =>
  path.map((key) => (/^[\w-]+$/.test(key) ? key : quoteString(key))).join('.');

/** Returns a string in double quotes, with escapes that JSON, YAML and TOML all read. */
export const quoteString = (text: string): string =>
  JSON.stringify(text).replaceAll(
    /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
