import { isDeepStrictEqual } from 'node:util';
import { parseDocument } from 'yaml';
import { command, type Resource, sh } from '../index.ts';
import { type ApiServer, defineKubectl } from './kubectl.ts';

/** Sets one key of a ConfigMap in kube-system and keeps the others. Trailing newlines are ignored when comparing. */
export const configMapEntry = (name: string, key: string, text: string, api: ApiServer): Resource<unknown> =>
  command(`ConfigMap ${name}`, {
    changes: [{ path: key, to: 'update content' }],
    unless: sh`${defineKubectl(api)}
[ "$(k -n kube-system get configmap ${name} -o ${`jsonpath={.data.${key}}`})" = ${text.trimEnd()} ]`,
    run: sh`${defineKubectl(api)}
k -n kube-system patch configmap ${name} --type merge -p ${JSON.stringify({ data: { [key]: text } })}`,
  });

type Fields = Readonly<Record<string, unknown>>;

/**
 * Merges fields into a kubelet or kube-proxy configuration. Returns `text` unchanged if it already has equivalent
 * values: kubeadm writes `1m` as `1m0s`.
 * @see https://kubernetes.io/docs/reference/config-api/kubelet-config.v1beta1/
 */
export function mergeConfigFields(text: string, fields: Fields): string {
  const document = parseDocument(text);
  const updates = findUpdates(document.toJS(), fields, []);
  if (updates.length === 0) return text;
  for (const [path, value] of updates) document.setIn(path, value);
  return document.toString({ lineWidth: 0 });
}

type Update = readonly [path: readonly string[], value: unknown];

function findUpdates(current: unknown, desired: Fields, parentPath: readonly string[]): readonly Update[] {
  return Object.entries(desired).flatMap(([name, value]): readonly Update[] => {
    const path = [...parentPath, name];
    const existing = isRecord(current) && Object.hasOwn(current, name) ? current[name] : undefined;
    if (isRecord(value) && isRecord(existing)) return findUpdates(existing, value, path);
    return isDeepStrictEqual(existing, value) || isSameDuration(existing, value) ? [] : [[path, value]];
  });
}

const isRecord = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const milliseconds: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };

/** Converts a Go duration to milliseconds: https://pkg.go.dev/time#ParseDuration */
function parseDuration(text: unknown): number | undefined {
  if (typeof text !== 'string') return undefined;
  const parts = [...text.matchAll(/(\d{1,9}(?:\.\d{1,9})?)(ms|s|m|h)/g)];
  if (text === '' || parts.map(([part]) => part).join('') !== text) return undefined;
  return parts.reduce((sum, [, n, unit = '']) => sum + Number(n) * (milliseconds[unit] ?? 0), 0);
}

const isSameDuration = (a: unknown, b: unknown): boolean =>
  parseDuration(a) !== undefined && parseDuration(a) === parseDuration(b);
