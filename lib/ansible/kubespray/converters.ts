/** How values of Kubespray are said here. What is not as expected is handed on as it is, for the schema to refuse. */

/** The vars of a host by name, as they are meant. */
export type Meanings = (name: string) => unknown;

/** A list or map as JSON: one with a key such as `toString` has no other text. */
const textOf = (value: unknown): string =>
  typeof value === 'object' && value !== null ? JSON.stringify(value) : String(value);

/** What YAML 1.1 and Ansible take for true. */
export const isTrue = (value: unknown): boolean => /^(true|yes|on|y|t|1|1\.0)$/i.test(textOf(value));

/** `v1.30.4` → `1.30.4` */
export const bare = (value: unknown): unknown => textOf(value).replace(/^v(?=\d)/, '');

/** `"250"` → 250 */
export const number = (value: unknown): unknown =>
  typeof value === 'string' && /^\d+$/.test(value.trim()) ? Number(value) : value;

export const words = (value: unknown): unknown => (Array.isArray(value) ? value.map(textOf) : value);

/** Flags are text: `max-requests-inflight: 800` → `"800"` */
export const flagTexts = (value: unknown): unknown =>
  isMap(value) ? Object.fromEntries(Object.entries(value).map(([name, flag]) => [name, textOf(flag)])) : value;

/** Bytes, `2147483648` or `2G`, as whole MiB. */
export function mebibytes(value: unknown): unknown {
  const [, digits, unit = ''] = /^(\d+)([MG]?)$/i.exec(textOf(value).trim()) ?? [];
  if (digits === undefined) return value;
  const factor = { '': 1 / 1_048_576, M: 1, G: 1_024 }[unit.toUpperCase()] ?? 1;
  return Math.round(Number(digits) * factor);
}

/** `[{ name, value }]` → `{ name: value }` */
export function settings(value: unknown): unknown {
  if (!Array.isArray(value)) return value;
  return Object.fromEntries(value.filter(isMap).map((each) => [textOf(each['name']), each['value']]));
}

/** `0.pool.ntp.org iburst`: those that are pools, or those that are not. They count only where Ansible writes the file. */
export const timeServers =
  (pools: boolean) =>
  (value: unknown, vars: Meanings): unknown => {
    if (!isTrue(vars('ntp_manage_config')) || !Array.isArray(value)) return undefined;
    const names = value.map((each) => textOf(each).trim().split(/\s+/)[0] ?? '');
    return names.filter((name) => /(^|\.)pool\./.test(name) === pools);
  };

/** `[{ prefix, server, mirrors: [{ host, skip_verify, override_path }] }]`, mirrors by registry. */
export function registries(value: unknown): unknown {
  if (!Array.isArray(value)) return value;
  return Object.fromEntries(
    value.filter(isMap).map((each) => {
      const mirrors = Array.isArray(each['mirrors']) ? each['mirrors'].filter(isMap) : [];
      const some = (key: string): boolean => mirrors.some((mirror) => isTrue(mirror[key]));
      const registry = {
        mirrors: mirrors.map((mirror) => mirror['host']),
        ...(each['server'] === undefined ? {} : { server: each['server'] }),
        ...(some('override_path') ? { overridePath: true } : {}),
        ...(some('skip_verify') ? { skipVerify: true } : {}),
      };
      return [textOf(each['prefix']), registry];
    }),
  );
}

/** The part of a map; undefined where there is none. */
export const part =
  (key: string) =>
  (value: unknown): unknown =>
    isMap(value) ? number(value[key]) : undefined;

export function isMap(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
