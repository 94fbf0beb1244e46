// Applies the desired keys to a text, and checks the result by parsing it. Pure.

import {
  type Data,
  type DataMap,
  dataAt,
  type Format,
  formatPath,
  isMap,
  isSameData,
  type KeyChange,
  type KeyPath,
  type Patch,
  repeatedKey,
  repeatedKeyError,
  UneditableText,
} from './data.ts';
import { applySplices } from './splice.ts';

export interface DesiredKey {
  readonly path: KeyPath;
  /** `null` removes the key. A map is always empty, and accepts any map. */
  readonly value: Data;
}

export const listKeys = (values: DataMap, above: KeyPath = []): readonly DesiredKey[] =>
  [...values].flatMap(([key, value]) =>
    isMap(value) && value.size > 0 ? listKeys(value, [...above, key]) : [{ path: [...above, key], value }],
  );

/** Returns the text with these keys. It parses the text and the result once each. Idempotent. @throws UneditableText */
export function withKeys(format: Format, text: string, keys: readonly DesiredKey[]): string {
  if (/\r(?!\n)/.test(text)) throw new UneditableText('has lines that end in a lone CR');
  const eol = /\r?\n/.exec(text)?.[0] ?? '\n';
  const parsed = format.parse(text);
  const { data } = parsed;
  if (!isMap(data)) throw new UneditableText('has a list or a single value at its top level, and no keys');
  const differing = keys.filter((key) => needsChange(data, key));
  if (differing.length === 0) return text;
  const tryEdit = (chosen: readonly DesiredKey[]): string | undefined => {
    const patch = toPatch(data, chosen, 0);
    const edited = applySplices(text, parsed.edit(patch, eol), eol);
    const actual = readEdited(format, edited);
    return isSameData(actual, patched(data, patch, actual)) ? edited : undefined;
  };
  const edited = tryEdit(differing);
  if (edited !== undefined) return edited;
  const path = findFailing(differing, (chosen) => tryEdit(chosen) === undefined);
  const hint =
    format.name === 'YAML'
      ? 'if an anchor or << shares the value, change it with line() or edit()'
      : 'edit the key by hand';
  throw new UneditableText(
    `cannot be edited at ${formatPath(path)} without changing other values`,
    `${hint}, or manage the whole file with file()`,
  );
}

/** @throws UneditableText if a key above it has a list or a single value, which would be lost */
function needsChange(data: Data, { path, value }: DesiredKey): boolean {
  const prefixes = path.map((_key, i) => path.slice(0, i + 1));
  const repeated = prefixes.find((prefix) => dataAt(data, prefix) === repeatedKey);
  if (repeated !== undefined) throw repeatedKeyError(repeated);
  const current = dataAt(data, path);
  if (value === null) return current !== undefined;
  if (isMap(value) ? isMap(current) : isSameData(current, value)) return false;
  const obstacle = prefixes.slice(0, -1).find((parent) => !isMap(dataAt(data, parent) ?? new Map()));
  if (obstacle === undefined) return true;
  throw new UneditableText(
    `has a list or a single value at ${formatPath(obstacle)}, so ${formatPath(path)} cannot be set`,
    'give the whole list, or remove the key with null first',
  );
}

/** `data` is the map at the first `depth` keys of each path. */
function toPatch(data: DataMap, keys: readonly DesiredKey[], depth: number): Patch {
  const groups = new Map<string, DesiredKey[]>();
  for (const key of keys) {
    const name = key.path[depth] ?? '';
    if (groups.get(name)?.push(key) === undefined) groups.set(name, [key]);
  }
  const toChange = (current: Data | undefined, group: readonly DesiredKey[]): KeyChange => {
    const leaf = group.find(({ path }) => path.length === depth + 1);
    if (leaf !== undefined) return leaf.value === null ? { kind: 'remove' } : { kind: 'set', value: leaf.value };
    if (isMap(current)) return { kind: 'edit', patch: toPatch(current, group, depth + 1) };
    return { kind: 'set', value: patched(new Map(), toPatch(new Map(), group, depth + 1), undefined) };
  };
  return new Map([...groups].map(([name, group]) => [name, toChange(data.get(name), group)]));
}

/** A map that becomes empty may be missing in `actual`: a TOML table without a header of its own ends with its last key. */
function patched(data: Data | undefined, patch: Patch, actual: Data | undefined): DataMap {
  const result = new Map(isMap(data) ? data : []);
  for (const [key, change] of patch) {
    if (change.kind === 'remove') result.delete(key);
    else if (change.kind === 'set') result.set(key, change.value);
    else {
      const actualChild = dataAt(actual, [key]);
      const child = patched(result.get(key), change.patch, actualChild);
      if (child.size === 0 && actualChild === undefined) result.delete(key);
      else result.set(key, child);
    }
  }
  return result;
}

function readEdited(format: Format, text: string): Data | undefined {
  try {
    return format.parse(text).data;
  } catch (error) {
    if (error instanceof UneditableText) return undefined;
    throw error;
  }
}

/** Finds the key to name in a refusal, by bisection. */
function findFailing(keys: readonly DesiredKey[], fails: (chosen: readonly DesiredKey[]) => boolean): KeyPath {
  if (keys.length <= 1) return keys[0]?.path ?? [];
  const first = keys.slice(0, Math.floor(keys.length / 2));
  return findFailing(fails(first) ? first : keys.slice(first.length), fails);
}
