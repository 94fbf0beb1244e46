// Applies the desired keys to a text, one at a time, and checks each result by parsing it. Pure.

import { isDeepStrictEqual } from 'node:util';
import {
  type Data,
  type DataMap,
  dataAt,
  type Format,
  formatPath,
  isMap,
  type KeyPath,
  UneditableText,
  withData,
} from './data.ts';

export interface DesiredKey {
  readonly path: KeyPath;
  /** `null` removes the key. A map is always empty, and accepts any map. */
  readonly value: Data;
}

export const listKeys = (values: DataMap, above: KeyPath = []): readonly DesiredKey[] =>
  [...values].flatMap(([key, value]) =>
    isMap(value) && value.size > 0 ? listKeys(value, [...above, key]) : [{ path: [...above, key], value }],
  );

/** Returns the text with these keys. Idempotent. @throws UneditableText */
export function withKeys(format: Format, original: string, keys: readonly DesiredKey[]): string {
  if (/\r(?!\n)/.test(original)) throw new UneditableText('has lines that end in a lone CR');
  const eol = /\r?\n/.exec(original)?.[0] ?? '\n';
  let text = original;
  let data = format.read(text);
  if (!isMap(data)) throw new UneditableText('has a list or a single value at its top level, and no keys');
  for (const key of keys) {
    if (isInPlace(data, key)) continue;
    const { path, value } = key;
    requireMaps(data, path);
    text = value === null ? format.remove(text, path) : format.set(text, path, value, eol);
    data = readEdited(format, text, withData(data, path, value ?? undefined), path);
  }
  return text;
}

function isInPlace(data: Data, { path, value }: DesiredKey): boolean {
  const current = dataAt(data, path);
  if (value === null) return current === undefined;
  return isMap(value) ? isMap(current) : isDeepStrictEqual(current, value);
}

/** A key is not added to a list or a single value, which would be lost. */
function requireMaps(data: Data, path: KeyPath): void {
  const parents = path.slice(1).map((_key, i) => path.slice(0, i + 1));
  const obstacle = parents.find((parent) => !isMap(dataAt(data, parent) ?? new Map()));
  if (obstacle === undefined) return;
  throw new UneditableText(
    `has a list or a single value at ${formatPath(obstacle)}, so ${formatPath(path)} cannot be set`,
    'give the whole list, or remove the key with null first',
  );
}

function readEdited(format: Format, text: string, expected: Data, path: KeyPath): Data {
  try {
    const actual = format.read(text);
    if (isDeepStrictEqual(actual, withoutVanishedMaps(expected, actual, path.slice(0, -1)))) return actual;
  } catch (error) {
    if (!(error instanceof UneditableText)) throw error;
  }
  const hint = format.name === 'YAML' ? 'write the key without anchors, aliases or <<' : 'edit the key by hand';
  throw new UneditableText(
    `cannot be edited at ${formatPath(path)} without changing other values`,
    `${hint}, or manage the whole file with file()`,
  );
}

/** A TOML table without a header of its own ends with its last key. */
function withoutVanishedMaps(expected: Data, actual: Data, path: KeyPath): Data {
  const hasVanished = dataAt(actual, path) === undefined && isDeepStrictEqual(dataAt(expected, path), new Map());
  return hasVanished ? withoutVanishedMaps(withData(expected, path, undefined), actual, path.slice(0, -1)) : expected;
}
