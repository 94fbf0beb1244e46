// Converters from Kubespray values to konverge values. An unexpected value is passed through for the schema to reject.

import { isObject, isPlainMap } from '../../core/objects.ts';

/** Returns the resolved value of another var of the same host. */
export type VarLookup = (name: string) => unknown;

/** Objects become JSON, because `String()` throws on a map with a key such as `toString`. */
const stringify = (value: unknown): string => (isObject(value) ? JSON.stringify(value) : String(value));

/** Tests for the values that YAML 1.1 and Ansible treat as true. */
export const isTruthy = (value: unknown): boolean => /^(true|yes|on|y|t|1|1\.0)$/i.test(stringify(value));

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

/** Selects the pools or the servers from entries such as `0.pool.ntp.org iburst`, if Kubespray manages the NTP config. */
export const selectNtpSources =
  (kind: 'pools' | 'servers') =>
  (value: unknown, lookUp: VarLookup): unknown => {
    if (!isTruthy(lookUp('ntp_manage_config')) || !Array.isArray(value)) return undefined;
    const names = value.map((entry) => stringify(entry).trim().split(/\s+/)[0] ?? '');
    return names.filter((name) => /(^|\.)pool\./.test(name) === (kind === 'pools'));
  };

/** Converts `[{ prefix, server, mirrors: [{ host, skip_verify, override_path }] }]` to a map by registry. */
export function toRegistries(value: unknown): unknown {
  if (!Array.isArray(value)) return value;
  return Object.fromEntries(
    value.filter(isPlainMap).map((entry) => {
      const mirrors = Array.isArray(entry['mirrors']) ? entry['mirrors'].filter(isPlainMap) : [];
      const isEnabled = (key: string): boolean => mirrors.some((mirror) => isTruthy(mirror[key]));
      const registry = {
        mirrors: mirrors.map((mirror) => mirror['host']),
        ...(entry['server'] === undefined ? {} : { server: entry['server'] }),
        ...(isEnabled('override_path') ? { overridePath: true } : {}),
        ...(isEnabled('skip_verify') ? { skipVerify: true } : {}),
      };
      return [stringify(entry['prefix']), registry];
    }),
  );
}

/** Selects one field of a map, converting digits to a number. */
export const selectField =
  (key: string) =>
  (value: unknown): unknown =>
    isPlainMap(value) ? toNumber(value[key]) : undefined;
