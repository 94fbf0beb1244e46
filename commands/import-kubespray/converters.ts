// Converters from Kubespray values to konverge values. An unexpected value is passed through for the schema to reject.

import { isTruthy, stringify } from '../../lib/ansible/jinja.ts';
import { groupBy, isObject, isPlainMap } from '../../lib/core/objects.ts';

/** Returns the resolved value of another var of the same host. */
export type VarLookup = (name: string) => unknown;

/** Tests for an explicit no. An unset var is neither truthy nor off. */
export const isOff = (value: unknown): boolean => /^(false|no|off|n|f|0)$/i.test(stringify(value));

/** Tests for the values with which Kubespray leaves a var unset. */
export const isEmpty = (value: unknown): boolean =>
  value === undefined || value === null || value === '' || (isObject(value) && Object.keys(value).length === 0);

export const toBoolean = (value: unknown): unknown => (isTruthy(value) || isOff(value) ? isTruthy(value) : value);

/** `[a, b]` → `a,b` */
export const toFlag = (value: unknown): string => [value].flat().map(stringify).join(',');

/** `"a, b"` → `[a, b]` */
export const splitList = (value: unknown): readonly string[] =>
  toFlag(value)
    .split(/[\s,]+/)
    .filter(Boolean);

/** Splits `name=value` at the first `=`. */
function splitPair(text: string): readonly [string, string | undefined] {
  const index = text.indexOf('=');
  return index === -1 ? [text, undefined] : [text.slice(0, index), text.slice(index + 1)];
}

/** `[Foo=true]` → `{ Foo: true }` */
export const toFeatureGates = (value: unknown): unknown =>
  Object.fromEntries(
    splitList(value)
      .map(splitPair)
      .map(([name, state]) => [name, toBoolean(state ?? '')]),
  );

/** `['--v=2', '--a b --c']` → `{ v: '2', a: 'b', c: 'true' }` */
export function toFlagMap(value: unknown): unknown {
  const flags = ` ${[value].flat().map(stringify).join(' ')}`.split(/\s--/).slice(1);
  const pairs = flags.map((flag) => splitPair(flag.trim().replace(/^([\w-]+)\s+/, '$1=')));
  return Object.fromEntries(pairs.map(([name, text = 'true']) => [name, text.replace(/^(["'])(.*)\1$/, '$2')]));
}

/** `{ ETCD_MAX_WALS: 5 }` → `{ max-wals: '5' }`. For a stacked etcd, Kubespray takes the names of the flags. */
export const toEtcdFlags = (value: unknown): unknown =>
  isPlainMap(value)
    ? Object.fromEntries(
        Object.entries(value).map(([name, flag]) => [
          name
            .replace(/^ETCD_/, '')
            .toLowerCase()
            .replaceAll('_', '-'),
          stringify(flag),
        ]),
      )
    : value;

/** `['a=b:NoSchedule', 'c:NoSchedule', 'c:NoExecute']` → `{ a: 'b:NoSchedule', c: ['NoSchedule', 'NoExecute'] }` */
export function toTaints(value: unknown): unknown {
  const taints = splitList(value).map((taint) => {
    const [pair = '', effect = ''] = taint.split(':');
    const [key, text = ''] = splitPair(pair);
    return { key, setting: text === '' ? effect : `${text}:${effect}` };
  });
  return Object.fromEntries(
    [...groupBy(taints, ({ key }) => key)].map(([key, group]) => [
      key,
      group.length === 1 ? group[0].setting : group.map(({ setting }) => setting),
    ]),
  );
}

/** A label without a value is empty. */
export const toLabels = (value: unknown): unknown =>
  isPlainMap(value)
    ? Object.fromEntries(Object.entries(value).map(([name, label]) => [name, stringify(label ?? '')]))
    : value;

/** Kubespray's volumes are read-only unless `readOnly` or `writable` says otherwise. */
export const toVolumes = (value: unknown): unknown =>
  Array.isArray(value)
    ? value.filter(isPlainMap).map(({ writable, readOnly = !isTruthy(writable), ...volume }) => ({
        ...volume,
        readOnly: toBoolean(readOnly),
      }))
    : value;

/** `v1.30.4` → `1.30.4` */
export const toVersion = (value: unknown): unknown => stringify(value).replace(/^v(?=\d)/, '');

/** `"250"` → 250 */
export const toNumber = (value: unknown): unknown =>
  typeof value === 'string' && /^\d+$/.test(value.trim()) ? Number(value) : value;

export const toStringList = (value: unknown): unknown => (Array.isArray(value) ? value.map(stringify) : value);

/** `{ max-requests-inflight: 800 }` → `{ max-requests-inflight: "800" }` */
export const toStringMap = (value: unknown): unknown =>
  isPlainMap(value) ? Object.fromEntries(Object.entries(value).map(([name, flag]) => [name, stringify(flag)])) : value;

/** Converts a size such as `2147483648` or `2G` to whole MiB. */
export function toMebibytes(value: unknown): unknown {
  const [, digits, unit = ''] = /^(\d+)([MG]?)$/i.exec(stringify(value).trim()) ?? [];
  if (digits === undefined) return value;
  const factor = { '': 1 / 1_048_576, M: 1, G: 1_024 }[unit.toUpperCase()] ?? 1;
  return Math.round(Number(digits) * factor);
}

/** `[{ name, value }]` → `{ name: value }` */
export function toSysctlMap(value: unknown): unknown {
  if (!Array.isArray(value)) return value;
  return Object.fromEntries(value.filter(isPlainMap).map((entry) => [stringify(entry['name']), entry['value']]));
}

/** Selects the pools or the servers from entries such as `0.pool.ntp.org iburst`. */
export const selectNtpSources =
  (kind: 'pools' | 'servers') =>
  (value: unknown): unknown => {
    if (!Array.isArray(value)) return undefined;
    const names = value.map((entry) => stringify(entry).trim().split(/\s+/)[0] ?? '');
    return names.filter((name) => /(^|\.)pool\./.test(name) === (kind === 'pools'));
  };

/** Selects one field of a map, converting digits to a number. */
export const selectField =
  (key: string) =>
  (value: unknown): unknown =>
    isPlainMap(value) ? toNumber(value[key]) : undefined;
