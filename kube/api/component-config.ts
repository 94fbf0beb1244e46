import { isDeepStrictEqual } from 'node:util';
import { parseDocument } from 'yaml';
import type { z } from 'zod';
import { command, lines, type Resource, sh } from '../../lib/index.ts';
import { getAtPath, isPlainMap, memoize } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl, patchConfigMap } from './kubectl.ts';

/** Sets one key of a ConfigMap and keeps the others. Trailing newlines are ignored when comparing. */
export const configMapEntry = (
  name: string,
  key: string,
  text: string,
  api: ApiServer,
  namespace = 'kube-system',
): Resource<unknown> =>
  command(`ConfigMap ${name}`, {
    changes: [{ path: key, to: 'update content' }],
    unless: sh`${defineKubectl(api)}
[ "$(k -n ${namespace} get configmap ${name} -o ${`jsonpath={.data.${key}}`})" = ${text.trimEnd()} ]`,
    run: lines(defineKubectl(api), patchConfigMap(name, key, text, namespace)),
  });

type Fields = Readonly<Record<string, unknown>>;

/** Most configurations need no change, and all nodes have similar ones. */
const parseOnce = memoize((text: string): { readonly current: unknown } => ({ current: parseDocument(text).toJS() }));

/**
 * Merges fields into a kubelet or kube-proxy configuration. Returns `text` unchanged if it already has equivalent
 * values: kubeadm writes `1m` as `1m0s`.
 * @see https://kubernetes.io/docs/reference/config-api/kubelet-config.v1beta1/
 */
export function mergeConfigFields(text: string, fields: Fields): string {
  const updates = findUpdates(parseOnce(text).current, fields, []);
  if (updates.length === 0) return text;

  const document = parseDocument(text);
  for (const [path, value] of updates) document.setIn(path, value);
  return document.toString({ lineWidth: 0 });
}

/** Deletes the fields that have these values from a configuration. Returns `text` unchanged if it has none of them. */
export function removeConfigFields(text: string, fields: Fields): string {
  const { current } = parseOnce(text);
  const paths = listLeaves(fields).filter(([path, value]) => isSameValue(getAtPath(current, path), value));
  if (paths.length === 0) return text;

  const document = parseDocument(text);
  for (const [path] of paths) document.deleteIn(path);
  return document.toString({ lineWidth: 0 });
}

/** kubeadm omits these fields of the kubelet when it stores them with these values, which are their defaults. */
const omittedDefaults: Fields = {
  enableContentionProfiling: false,
  evictionMaxPodGracePeriod: 0,
  kernelMemcgNotification: false,
  podsPerCore: 0,
  protectKernelDefaults: false,
  readOnlyPort: 0,
  serverTLSBootstrap: false,
};

export const isOmittedDefault = (name: string, value: unknown): boolean => omittedDefaults[name] === value;

const parseStoredConfig = (text: string): unknown => parseOnce(removeConfigFields(text, omittedDefaults)).current;

/** Compares two versions of the kubelet configuration in the cluster. */
export const isSameStoredConfig = (a: string, b: string): boolean =>
  isDeepStrictEqual(parseStoredConfig(a), parseStoredConfig(b));

type Json = z.core.util.JSONType;
type JsonFields = Record<string, Json>;

/** Returns the fields that have the same value in every configuration. Maps are compared key by key. */
export const commonFields = ([first = {}, ...others]: readonly JsonFields[]): JsonFields =>
  filterLeaves(first, (path, value) => others.every((other) => isSameValue(getAtPath(other, path), value)));

/** Returns those of `fields` that at least one of the configurations does not set. */
export const fieldsMissingIn = (configurations: readonly JsonFields[], fields: JsonFields): JsonFields =>
  filterLeaves(fields, (path) => configurations.some((other) => getAtPath(other, path) === undefined));

function filterLeaves(
  fields: JsonFields,
  keep: (...leaf: Update) => boolean,
  parentPath: readonly string[] = [],
): JsonFields {
  const entries = Object.entries(fields).flatMap(([name, value]): readonly (readonly [string, Json])[] => {
    const path = [...parentPath, name];
    if (!hasFields(value)) return keep(path, value) ? [[name, value]] : [];
    const kept = filterLeaves(value, keep, path);
    return Object.keys(kept).length > 0 ? [[name, kept]] : [];
  });
  return Object.fromEntries(entries);
}

export const listLeaves = (fields: Fields, parentPath: readonly string[] = []): readonly Update[] =>
  Object.entries(fields).flatMap(([name, value]): readonly Update[] =>
    isPlainMap(value) ? listLeaves(value, [...parentPath, name]) : [[[...parentPath, name], value]],
  );

type Update = readonly [path: readonly string[], value: unknown];

function findUpdates(current: unknown, desired: Fields, parentPath: readonly string[]): readonly Update[] {
  return Object.entries(desired).flatMap(([name, value]): readonly Update[] => {
    const path = [...parentPath, name];
    const existing = isPlainMap(current) && Object.hasOwn(current, name) ? current[name] : undefined;
    if (isPlainMap(value) && isPlainMap(existing)) return findUpdates(existing, value, path);
    // A kubeadm patch deletes a field that is null.
    return isSameValue(existing ?? null, value) ? [] : [[path, value]];
  });
}

const hasFields = (value: Json): value is JsonFields => isPlainMap(value) && Object.keys(value).length > 0;

const milliseconds: Readonly<Record<string, number>> = { ns: 1e-6, ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };

/** Converts a Go duration to milliseconds, or returns undefined if it is not one: https://pkg.go.dev/time#ParseDuration */
export function parseDuration(text: unknown): number | undefined {
  if (typeof text !== 'string') return undefined;
  const unsigned = text.replace(/^[+-]/, '');
  if (unsigned === '0') return 0;
  const parts = [...unsigned.matchAll(/(\d{1,19}(?:\.\d{0,19})?|\.\d{1,19})([nmu\u00B5\u03BC]?s|m|h)/gy)];
  if (unsigned === '' || parts.map(([part]) => part).join('') !== unsigned) return undefined;
  // The remaining units are the three spellings of microseconds.
  const total = parts.reduce((sum, [, n, unit = '']) => sum + Number(n) * (milliseconds[unit] ?? 1e-3), 0);
  return text.startsWith('-') ? -total : total;
}

export const isSameValue = (a: unknown, b: unknown): boolean =>
  isDeepStrictEqual(a, b) || (parseDuration(a) !== undefined && parseDuration(a) === parseDuration(b));
