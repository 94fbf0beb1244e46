// The form in which every replaced file and object is compared: a list of named values.

import { parseDocument } from 'yaml';
import { isPlainMap } from '../../../lib/internal.ts';

/** A setting, such as `['LimitNOFILE', '1024']`. A key can occur several times, once for each value of a list. */
export type Field = readonly [key: string, value: string];

/** A file or object that the adoption or a later command replaces. */
export interface Replacement {
  /** The start of the words for `--accept`, such as `containerd.service`. */
  readonly id: string;
  /** The path of the file, or the kind and name of the object. */
  readonly name: string;
  /** The command that replaces it, if `adopt` does not. */
  readonly replacedBy?: 'upgrade' | 'renew';
  /** Whether every value may be printed. */
  readonly isPublic?: boolean;
  readonly before: readonly Field[];
  readonly after: readonly Field[];
}

/** A value that is removed (no `to`), added (no `from`) or changed. */
export interface Difference {
  readonly replacement: Replacement;
  readonly key: string;
  readonly from: string | undefined;
  readonly to: string | undefined;
}

export const listValues = (fields: readonly Field[], key: string): readonly string[] => [
  ...new Set(fields.flatMap(([name, value]) => (name === key ? value : []))),
];

export function listDifferences(replacement: Replacement): readonly Difference[] {
  const { before, after } = replacement;
  return [...new Set([...before, ...after].map(([key]) => key))].flatMap((key): readonly Difference[] => {
    const [old, next] = [listValues(before, key), listValues(after, key)];
    if (old.length === 1 && next.length === 1 && old[0] !== next[0])
      return [{ replacement, key, from: old[0], to: next[0] }];
    return [
      ...old.filter((value) => !next.includes(value)).map((from) => ({ replacement, key, from, to: undefined })),
      ...next.filter((value) => !old.includes(value)).map((to) => ({ replacement, key, from: undefined, to })),
    ];
  });
}

/** Stands for a file that cannot be parsed. The parser's message is not used, because it quotes the file. */
export const unreadable: readonly Field[] = [['content', 'unreadable']];

/** The fields that identify an entry of a list in Kubernetes' objects. */
const identifiers = ['mountPath', 'name', 'key'];

/** Returns the values of parsed YAML, JSON or TOML under their dotted paths. Null and empty collections have none. */
export function flatten(data: unknown, key = ''): readonly Field[] {
  const below = (name: string): string => (key === '' ? name : `${key}.${name}`);
  if (data === undefined || data === null) return [];
  if (isPlainMap(data)) return Object.entries(data).flatMap(([name, value]) => flatten(value, below(name)));
  if (typeof data === 'string' || typeof data === 'number' || typeof data === 'bigint') return [[key, String(data)]];
  if (!Array.isArray(data)) return [[key, JSON.stringify(data)]];
  return data.flatMap((item: unknown) => {
    const identifier = identifiers.find((name) => isPlainMap(item) && typeof item[name] === 'string');
    if (identifier === undefined || !isPlainMap(item)) return flatten(item, key);
    const { [identifier]: name, ...rest } = item;
    const fields = flatten(rest, below(String(name)));
    return fields.length > 0 ? fields : [[below(String(name)), '']];
  });
}

/** Returns the fields of YAML or JSON. */
export function yamlFields(text: string): readonly Field[] {
  const document = parseDocument(text);
  return document.errors.length > 0 ? unreadable : flatten(document.toJS());
}

/** Returns the fields `--name` of a program's flags. Go reads `True` as `true`. */
export const flagFields = (flags: Iterable<readonly [string, string | readonly string[]]>): readonly Field[] =>
  [...flags].flatMap(([name, values]) =>
    [values].flat().map((value): Field => [`--${name}`, /^(?:true|false)$/i.test(value) ? value.toLowerCase() : value]),
  );

/** Lists the lines of a file that are neither empty nor comments. */
export const listLines = (text: string): readonly string[] =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => /^[^#;!%]/.test(line));
