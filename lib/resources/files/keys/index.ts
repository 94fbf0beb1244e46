import { badInput, refused } from '../../../core/errors.ts';
import { isObject, isPlainMap, revealAll } from '../../../core/objects.ts';
import { isSecret, reveal, type Secret } from '../../../core/secret.ts';
import { extendBatchable } from '../../batched-write.ts';
import type { Resource } from '../../contract.ts';
import { evidenceOf } from '../../evidence.ts';
import { editResource, type PartOptions, type TextState, textOf } from '../edit.ts';
import { mentionsAnyOf } from '../mentions.ts';
import { validateOwnership } from '../ownership.ts';
import { absolutePath } from '../paths.ts';
import { afterMark, decodeLossless, encodeLossless } from '../text-lines.ts';
import { type Format, formatPath, isMap, type KeyPath, toData, UneditableText } from './data.ts';
import { json } from './json.ts';
import { type DesiredKey, listKeys, withKeys } from './merge.ts';
import { toml } from './toml.ts';
import { yaml } from './yaml.ts';

export type KeyValue = string | number | boolean | null | Secret<string> | readonly KeyValue[] | KeyValues;

/** A key whose value is undefined is not managed. */
export interface KeyValues {
  readonly [key: string]: KeyValue | undefined;
}

export interface KeysOptions extends PartOptions {
  /** The keys to manage. A map is merged into the file's, `null` removes a key, and a list replaces the file's. */
  readonly values: KeyValues;
}

/**
 * Sets and removes keys in a JSON file, which may have comments. The rest of the file is preserved.
 * @example
 * ```ts
 * await ensure(jsonKeys('/etc/docker/daemon.json', { values: { 'log-opts': { 'max-size': '10m' } } }));
 * ```
 */
export function jsonKeys(path: string, options: KeysOptions): Resource<TextState> {
  return keysResource('jsonKeys', json, path, options);
}

/**
 * Sets and removes keys in a YAML file with one document. The rest of the file is preserved.
 * @example
 * ```ts
 * await ensure(yamlKeys('/etc/prometheus/prometheus.yml', { values: { global: { scrape_interval: '30s' } } }));
 * ```
 */
export function yamlKeys(path: string, options: KeysOptions): Resource<TextState> {
  return keysResource('yamlKeys', yaml, path, options);
}

/**
 * Sets and removes keys in a TOML file. The rest of the file is preserved.
 * @example
 * ```ts
 * await ensure(tomlKeys('/etc/containers/containers.conf', { values: { engine: { events_logger: 'file' } } }));
 * ```
 */
export function tomlKeys(path: string, options: KeysOptions): Resource<TextState> {
  return keysResource('tomlKeys', toml, path, options);
}

function keysResource(kind: string, format: Format, path: string, options: KeysOptions): Resource<TextState> {
  const { values, mode, validate } = options;
  validateOwnership({ mode });
  const problem = findInvalidValue(values, [], format === toml ? 'outside lists' : 'anywhere');
  if (problem !== undefined)
    throw badInput(`${kind} ${path}: ${formatPath(problem.path)} ${problem.message}`, { fix: problem.fix });

  const plain: unknown = JSON.parse(JSON.stringify(revealAll(values ?? {})));
  const data = toData(plain);
  if (!isMap(data) || data.size === 0)
    throw badInput(`${kind} ${path}: values has no keys`, { fix: "write values: { key: 'value' }" });

  const keys = listKeys(data);
  const hasSecret = containsSecret(values);
  const edit = createEditor(format, keys);
  const resource = editResource(kind, path, keys.map((key) => formatPath(key.path)).join(', '), {
    action: 'write keys',
    edit: (before) => edit(before).text,
    concerns: mentionsAnyOf(keys.flatMap((key) => key.path.slice(-1))),
    create: options.create === true ? (mode ?? (hasSecret ? 0o600 : 0o644)) : undefined,
    mode,
    validate,
    isSecret: hasSecret,
    touchesOtherValues: true,
    evidence: evidenceOf(plain, [absolutePath(kind, path)]),
  });

  return extendBatchable(resource, {
    refuse(state) {
      const { error } = edit(textOf(state));
      return resource.refuse?.(state) ?? (error && refused(`${path} ${error.message}`, { fix: error.fix }));
    },
  });
}

interface Edited {
  /** A byte string. It is the original if there is an error. */
  readonly text: string;
  readonly error?: UneditableText;
}

/** Remembers the last text, because `refuse`, `diff` and `apply` all ask for it. */
function createEditor(format: Format, keys: readonly DesiredKey[]): (before: string) => Edited {
  const editBytes = (bytes: string): string =>
    encodeLossless(withKeys(format, decodeLossless(Buffer.from(bytes, 'latin1')), keys));
  const edit = (before: string): Edited => {
    try {
      return { text: afterMark(before, editBytes) };
    } catch (error) {
      if (error instanceof UneditableText) return { text: before, error };
      if (error instanceof RangeError) return { text: before, error: new UneditableText('is nested too deeply') };
      throw error;
    }
  };
  let last: { readonly before: string; readonly edited: Edited } | undefined;
  return (before) => {
    // The probe after the write finds the result, which has been checked already.
    if (last !== undefined && last.before !== before && last.edited.text === before) return { text: before };
    if (last?.before !== before) last = { before, edited: edit(before) };
    return last.edited;
  };
}

const containsSecret = (value: unknown): boolean =>
  isSecret(value) || (isObject(value) && Object.values(value).some(containsSecret));

interface InvalidValue {
  readonly path: KeyPath;
  readonly message: string;
  readonly fix: string;
}

function findInvalidValue(
  given: unknown,
  path: KeyPath,
  nulls: 'anywhere' | 'outside lists' | 'nowhere',
): InvalidValue | undefined {
  const value = isSecret(given) ? reveal(given) : given;
  const invalid = (message: string, fix: string): InvalidValue => ({ path, message, fix });
  if (/\p{Surrogate}/u.test(`${path.at(-1)} ${typeof value === 'string' ? value : ''}`))
    return invalid('is not valid Unicode', 'encode binary data, for example with base64');
  if (value === undefined || typeof value === 'string' || typeof value === 'boolean') return undefined;
  if (value === null) return nulls === 'nowhere' ? invalid('is null, which TOML lacks', 'leave it out') : undefined;
  if (typeof value === 'number') {
    const isExact = Math.abs(value) <= Number.MAX_SAFE_INTEGER;
    return isExact ? undefined : invalid('is too large or not a number', 'use a number below 2^53, or a string');
  }
  const isData = Array.isArray(value)
    ? !value.includes(undefined)
    : isPlainMap(value) && [Object.prototype, null].includes(Object.getPrototypeOf(value));
  if (!isData) return invalid('is not JSON data', 'use strings, numbers, booleans, secrets, lists and plain objects');
  const below = Array.isArray(value) && nulls === 'outside lists' ? 'nowhere' : nulls;
  return Object.entries(value).flatMap(([key, child]) => findInvalidValue(child, [...path, key], below) ?? [])[0];
}
