import { isDeepStrictEqual } from 'node:util';
import { badInput } from '../../lib/core/errors.ts';
import { checkHostData } from '../../lib/core/host-data.ts';
import { getOwn, isObject } from '../../lib/core/objects.ts';
import { isSecret, reveal } from '../../lib/core/secret.ts';
import { isRecord } from '../manifests/kube-object.ts';
import { toYamlLine } from './objects.ts';

export interface ParsedValues {
  /** JSON data, with the Secrets revealed. */
  readonly data: unknown;
  readonly secretPaths: readonly (readonly string[])[];
}

const maxDepth = 100;

/** @throws BadInput for anything but a map of JSON data and Secrets */
export function parseValues(what: string, values: unknown): ParsedValues {
  const secretPaths: (readonly string[])[] = [];
  const reject = (path: readonly string[], problem: string): Error =>
    badInput(`${what}: ${['values', ...path.slice(0, 10)].join('.')} ${problem}`, {
      fix: 'give a map of strings, finite numbers, booleans, null, lists, maps and Secrets',
    });
  const convert = (value: unknown, path: readonly string[]): unknown => {
    if (path.length > maxDepth) throw reject(path, `is circular or nested too deeply (more than ${maxDepth} levels)`);
    if (isSecret(value)) {
      secretPaths.push(path);
      return convert(reveal(value), path);
    }
    if (Array.isArray(value)) return value.map((item, i) => convert(item ?? null, [...path, String(i)]));
    if (isMap(value)) {
      const entries = Object.entries(value).filter(([, inner]) => inner !== undefined);
      return Object.fromEntries(entries.map(([key, inner]) => [key, convert(inner, [...path, key])]));
    }
    if (value === null || typeof value === 'string' || typeof value === 'boolean') return value;
    // JSON has no negative zero.
    if (typeof value === 'number' && Number.isFinite(value)) return value + 0;
    throw reject(path, 'is not JSON data');
  };
  const data = convert(values, []);
  if (!isRecord(data)) throw reject([], 'is not a map');
  checkHostData(`${what}: values`, data);
  return { data, secretPaths };
}

const isMap = (value: unknown): value is object =>
  isObject(value) && [Object.prototype, null].includes(Object.getPrototypeOf(value));

/** Returns a values file with the Secrets revealed. Pass it only on stdin. @throws BadInput */
export const valuesJson = (values: unknown): string => `${toYamlLine(parseValues('chart', values).data)}\n`;

/** Returns the dotted paths at which two sets of values differ. */
export function changedValues(before: unknown, after: unknown, path: readonly string[] = []): readonly string[] {
  if (!isRecord(before) || !isRecord(after)) return isDeepStrictEqual(before, after) ? [] : [path.join('.')];
  return [...new Set([...Object.keys(after), ...Object.keys(before)])].flatMap((key) =>
    changedValues(getOwn(before, key), getOwn(after, key), [...path, key]),
  );
}
