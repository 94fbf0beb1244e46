import { badInput, type KonvergeError } from '../../core/errors.ts';

/** One kernel parameter as it is wished: `net.ipv4.ip_forward` and the tokens of its value. */
export interface SysctlSetting {
  /** as `sysctlKey` has it */
  readonly key: string;
  /** in one spelling: tokens separated by single blanks */
  readonly value: string;
  /** below /proc/sys */
  readonly path: string;
}

export type SysctlValues = Readonly<Record<string, string | number>>;

/** The kernel prints tabs where people write blanks. */
export const tokens = (value: string): string => value.trim().split(/\s+/).join(' ');

const swapped = (key: string): string => key.replaceAll(/[./]/g, (each) => (each === '.' ? '/' : '.'));

/** Two names of one number in the kernel, the second one is kept. */
const aliases: ReadonlyMap<string, string> = new Map([
  ['net.nf_conntrack_max', 'net.netfilter.nf_conntrack_max'],
  ['net.ipv4.conf.all.forwarding', 'net.ipv4.ip_forward'],
]);

/**
 * The one spelling of a kernel parameter's name, with dots: `net/core/somaxconn` is `net.core.somaxconn`, and
 * `net/ipv4/conf/eth0.1/rp_filter` is `net.ipv4.conf.eth0/1.rp_filter`. Source: sysctl.d(5), the first separator decides what
 * the other one means.
 */
export function sysctlKey(key: string): string {
  const dotted = /[./]/.exec(key)?.[0] === '/' ? swapped(key) : key;
  return aliases.get(dotted) ?? dotted;
}

/** Pairs of which the kernel sets one to 0 when the other one is set. */
const exclusive: readonly (readonly [string, string])[] = [
  ['vm.dirty_bytes', 'vm.dirty_ratio'],
  ['vm.dirty_background_bytes', 'vm.dirty_background_ratio'],
  ['vm.overcommit_kbytes', 'vm.overcommit_ratio'],
];

/**
 * Checked and in the order of setting: `ip_forward` resets other keys of its interface family when it changes
 * (kernel: Documentation/networking/ip-sysctl), so it comes first.
 * @throws BadInput naming the key: one that is no name, is there twice or undoes another one, and a value that the kernel would cut
 * short silently
 */
export function parseSysctls(values: SysctlValues): readonly SysctlSetting[] {
  const spelt = new Map<string, string>();
  const wishes = Object.entries(values).map(([name, value]) => {
    if (!/^[a-z0-9_]+([./][A-Za-z0-9_-]+)+$/.test(name))
      throw badInput(`not the name of a kernel parameter: ${name}`, {
        fix: 'write it as in net.ipv4.ip_forward',
      });
    const key = sysctlKey(name);
    const other = spelt.get(key);
    if (other !== undefined) throw badInput(`sysctl ${other} and ${name} are one parameter`, { fix: leaveOneOut });
    spelt.set(key, name);
    return { key, value: checkedValue(name, value), path: swapped(key) };
  });
  const pair = exclusive.find((keys) =>
    keys.every((key) => wishes.some((each) => each.key === key && each.value !== '0')),
  );
  if (pair !== undefined)
    throw badInput(`sysctl ${pair.join(' and ')}: each sets the other one to 0`, { fix: leaveOneOut });
  const isFirst = ({ key }: SysctlSetting): boolean => resetters.has(key);
  return [...wishes.filter(isFirst), ...wishes.filter((each) => !isFirst(each))];
}

/** Keys whose change resets others. */
export const resetters: ReadonlySet<string> = new Set(['net.ipv4.ip_forward', 'net.ipv6.conf.all.forwarding']);

export const formatSysctls = (wishes: readonly SysctlSetting[]): string =>
  wishes.map(({ key, value }) => `${key} = ${value}\n`).join('');

const leaveOneOut = 'leave one of them out';

/** `-1`, `0x1f`, `017` as the kernel reads them, and lists and ranges of such */
const number = /^-?(?:0x[0-9a-f]+|0[0-7]*|[1-9]\d*)$/i;
const isNumeric = (token: string): boolean =>
  number.test(token) || token.split(/[,-]/).every((part) => number.test(part) && !part.startsWith('-'));

function checkedValue(key: string, raw: string | number): string {
  const value = tokens(String(raw));
  const complain = (why: string, fix: string): KonvergeError => badInput(`sysctl ${key} = ${raw}: ${why}`, { fix });
  if (value === '') throw complain('there is no value', 'give it one, or leave it out');
  if (typeof raw === 'number' && !Number.isSafeInteger(raw))
    throw complain('it is no longer exact', 'write it in quotes');
  if (!/^[\x20-\x7e]+$/.test(value))
    throw complain('not only ASCII; the kernel drops silently what follows a number', 'write a number alone');
  // A value that begins as a number must be one (or a list or range of them) to its end.
  if (isMask(key) || !/^-?\d/.test(value) || value.split(' ').every(isNumeric)) return value;
  const octal = value.split(' ').some((token) => /^-?0\d+$/.test(token));
  throw octal
    ? complain('a number that begins with 0 is an octal one to the kernel', 'leave the 0 out')
    : complain('not a number to its end; the kernel drops silently what follows a number', 'write the number alone');
}

/** Hexadecimal without a sign of it: `net.core.flow_limit_cpu_bitmap` */
const isMask = (key: string): boolean => /_(?:bitmap|mask)$/.test(key);

/** A value as the kernel itself prints it: numbers decimal, `30000-32767,8443` sorted and merged. For comparing. */
export function normalizeSysctl(key: string, value: string): string {
  if (isMask(key))
    return value
      .replaceAll(',', '')
      .toLowerCase()
      .replace(/^0+(?=.)/, '');
  const one = (token: string): string => {
    if (number.test(token)) return decimal(token);
    return isNumeric(token) ? merged(token) : token;
  };
  return tokens(value).split(' ').map(one).join(' ');
}

/** Whether two values of a key are one to the kernel. */
export const sameSysctl = (key: string, one: string, other: string): boolean =>
  normalizeSysctl(key, one) === normalizeSysctl(key, other);

function decimal(token: string): string {
  const digits = token.replace('-', '');
  const size = BigInt(/^0\d/.test(digits) ? `0o${digits}` : digits);
  return `${token.startsWith('-') ? -size : size}`;
}

function merged(list: string): string {
  const ranges = list
    .split(',')
    .map((part) => part.split('-').map(decimal).map(Number))
    .map(([from = 0, to = from]) => ({ from, to }))
    .toSorted((a, b) => a.from - b.from);
  const all: { from: number; to: number }[] = [];
  for (const { from, to } of ranges) {
    const last = all.at(-1);
    if (last !== undefined && from <= last.to + 1) last.to = Math.max(last.to, to);
    else all.push({ from, to });
  }
  return all.map(({ from, to }) => (from === to ? `${from}` : `${from}-${to}`)).join(',');
}
