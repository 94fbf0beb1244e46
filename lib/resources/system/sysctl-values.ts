import { badInput, type KonvergeError } from '../../core/errors.ts';

/** The desired value of one kernel parameter. */
export interface SysctlSetting {
  /** The name, normalized by `sysctlKey`. */
  readonly key: string;
  /** The value, with tokens separated by single spaces. */
  readonly value: string;
  /** The path relative to /proc/sys. */
  readonly path: string;
}

export type SysctlValues = Readonly<Record<string, string | number>>;

/** The kernel prints tabs between values that are usually written with spaces. */
export const normalizeWhitespace = (value: string): string => value.trim().split(/\s+/).join(' ');

const swapSeparators = (key: string): string => key.replaceAll(/[./]/g, (char) => (char === '.' ? '/' : '.'));

/** Returns the path of a dotted key, relative to /proc/sys. */
export const sysctlPath = (key: string): string => swapSeparators(key);

/** Maps an alias to the canonical name of the same kernel parameter. */
const aliases: ReadonlyMap<string, string> = new Map([
  ['net.nf_conntrack_max', 'net.netfilter.nf_conntrack_max'],
  ['net.ipv4.conf.all.forwarding', 'net.ipv4.ip_forward'],
]);

/**
 * Normalizes a parameter name to dotted form: `net/core/somaxconn` becomes `net.core.somaxconn`, and
 * `net/ipv4/conf/eth0.1/rp_filter` becomes `net.ipv4.conf.eth0/1.rp_filter`. The first separator determines the meaning
 * of the other (sysctl.d(5)).
 */
export function sysctlKey(key: string): string {
  const dotted = /[./]/.exec(key)?.[0] === '/' ? swapSeparators(key) : key;
  return aliases.get(dotted) ?? dotted;
}

/** Setting one key of each pair resets the other to 0. */
const exclusivePairs: readonly (readonly [string, string])[] = [
  ['vm.dirty_bytes', 'vm.dirty_ratio'],
  ['vm.dirty_background_bytes', 'vm.dirty_background_ratio'],
  ['vm.overcommit_kbytes', 'vm.overcommit_ratio'],
];

/**
 * Validates the values and returns them in the order to set them. `ip_forward` comes first, because changing it resets
 * other keys (Documentation/networking/ip-sysctl in the kernel).
 * @throws BadInput for an invalid, duplicate or conflicting key, or a value that the kernel would silently truncate
 */
export function parseSysctls(values: SysctlValues): readonly SysctlSetting[] {
  const namesByKey = new Map<string, string>();
  const settings = Object.entries(values).map(([name, value]) => {
    if (!/^[a-z0-9_]+([./][A-Za-z0-9_-]+)+$/.test(name))
      throw badInput(`${name} is not a valid kernel parameter name`, { fix: 'use a name such as net.ipv4.ip_forward' });
    const key = sysctlKey(name);
    const other = namesByKey.get(key);
    if (other !== undefined)
      throw badInput(`sysctl ${other} and ${name} are the same parameter`, { fix: removeOneFix });
    namesByKey.set(key, name);
    return { key, value: validateValue(name, value), path: swapSeparators(key) };
  });
  const pair = exclusivePairs.find((keys) =>
    keys.every((key) => settings.some((setting) => setting.key === key && setting.value !== '0')),
  );
  if (pair !== undefined)
    throw badInput(`sysctl ${pair.join(' and ')}: setting one resets the other to 0`, { fix: removeOneFix });
  const isFirst = ({ key }: SysctlSetting): boolean => resettingKeys.has(key);
  return [...settings.filter(isFirst), ...settings.filter((setting) => !isFirst(setting))];
}

/** Changing one of these keys resets others. */
export const resettingKeys: ReadonlySet<string> = new Set(['net.ipv4.ip_forward', 'net.ipv6.conf.all.forwarding']);

export const formatSysctls = (settings: readonly SysctlSetting[]): string =>
  settings.map(({ key, value }) => `${key} = ${value}\n`).join('');

const removeOneFix = 'remove one of them';

/** Matches a number as the kernel parses it, such as `-1`, `0x1f` or `017`. */
const numberPattern = /^-?(?:0x[0-9a-f]+|0[0-7]*|[1-9]\d*)$/i;
const isNumeric = (token: string): boolean =>
  numberPattern.test(token) || token.split(/[,-]/).every((part) => numberPattern.test(part) && !part.startsWith('-'));

function validateValue(key: string, raw: string | number): string {
  const value = normalizeWhitespace(String(raw));
  const invalidValue = (reason: string, fix: string): KonvergeError =>
    badInput(`sysctl ${key} = ${raw}: ${reason}`, { fix });
  if (value === '') throw invalidValue('the value is empty', 'set a value or remove the key');
  if (typeof raw === 'number' && !Number.isSafeInteger(raw))
    throw invalidValue('the number is not a safe integer', 'quote the value');
  const truncated = (reason: string): KonvergeError =>
    invalidValue(`${reason}; the kernel silently ignores text after a number`, 'write only the number');
  if (!/^[\x20-\x7e]+$/.test(value)) throw truncated('the value is not ASCII');
  // A value that starts with a digit must consist entirely of numbers, lists or ranges.
  if (isMask(key) || !/^-?\d/.test(value) || value.split(' ').every(isNumeric)) return value;
  const isOctal = value.split(' ').some((token) => /^-?0\d+$/.test(token));
  throw isOctal
    ? invalidValue('the kernel parses a number with a leading 0 as octal', 'remove the leading 0')
    : truncated('the value is not a valid number');
}

/** Returns true for keys whose value is hex without a `0x` prefix, such as `net.core.flow_limit_cpu_bitmap`. */
const isMask = (key: string): boolean => /_(?:bitmap|mask)$/.test(key);

/**
 * Formats a value as the kernel prints it: numbers are decimal, and lists such as `30000-32767,8443` are sorted and
 * merged.
 */
export function normalizeSysctl(key: string, value: string): string {
  if (isMask(key))
    return value
      .replaceAll(',', '')
      .toLowerCase()
      .replace(/^0+(?=.)/, '');
  const normalizeToken = (token: string): string => {
    if (numberPattern.test(token)) return toDecimal(token);
    return isNumeric(token) ? mergeRanges(token) : token;
  };
  return normalizeWhitespace(value).split(' ').map(normalizeToken).join(' ');
}

/** Returns true if the kernel treats both values as equal. */
export const sameSysctl = (key: string, one: string, other: string): boolean =>
  normalizeSysctl(key, one) === normalizeSysctl(key, other);

function toDecimal(token: string): string {
  const digits = token.replace('-', '');
  const size = BigInt(/^0\d/.test(digits) ? `0o${digits}` : digits);
  return `${token.startsWith('-') ? -size : size}`;
}

function mergeRanges(list: string): string {
  const ranges = list
    .split(',')
    .map((part) => part.split('-').map(toDecimal).map(Number))
    .map(([from = 0, to = from]) => ({ from, to }))
    .toSorted((a, b) => a.from - b.from);
  const merged: { from: number; to: number }[] = [];
  for (const { from, to } of ranges) {
    const last = merged.at(-1);
    if (last !== undefined && from <= last.to + 1) last.to = Math.max(last.to, to);
    else merged.push({ from, to });
  }
  return merged.map(({ from, to }) => (from === to ? `${from}` : `${from}-${to}`)).join(',');
}
