// One reader for each kind of value. They accept every spelling that the Go programs do, as a flag's text or as a field.

import { posix } from 'node:path';
import { parseDuration } from '../../kube/api/component-config.ts';
import { expandedAddress, ipFamily, parseNetwork } from '../../lib/internal.ts';

export type Flags = Readonly<Record<string, string>>;

export const isMap = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export const toText = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value));

/** Returns the items of a list, or of a comma-separated text. */
export function toList(value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value;
  return typeof value === 'string' ? value.split(',').filter((item) => item !== '') : [];
}

/** Parses `a=1,b=2`. The value of an item without the separator is undefined. */
export const parsePairs = (text: string, separator = '='): Readonly<Record<string, string | undefined>> =>
  Object.fromEntries(
    toList(text).map((item) => {
      const [key = '', ...rest] = toText(item).split(separator);
      return [key.trim(), rest.length === 0 ? undefined : rest.join(separator).trim()];
    }),
  );

/** Parses a boolean as Go's strconv.ParseBool does. */
export function parseBoolean(value: unknown): boolean | undefined {
  if (/^(?:1|t|T|true|True|TRUE)$/.test(toText(value))) return true;
  return /^(?:0|f|F|false|False|FALSE)$/.test(toText(value)) ? false : undefined;
}

const goInteger = /^([+-]?)(?:(0x)((?:_?[\da-f])+)|(0b)((?:_?[01])+)|(0o?)((?:_?[0-7])+)|(0|[1-9](?:_?\d)*))$/i;

/** Parses an integer as Go's flags and the kernel do: `0x18`, `030` and `2_4` are all 24. */
export function parseInteger(value: unknown): number | undefined {
  if (typeof value !== 'string') return Number.isInteger(value) ? Number(value) : undefined;
  const [, sign, ...parts] = (value.length > 100 ? null : goInteger.exec(value)) ?? [];
  if (sign === undefined) return undefined;
  const digits = parts.join('').replaceAll('_', '');
  return Number(digits.replace(/^0(?=\d)/, '0o')) * (sign === '-' ? -1 : 1);
}

/** Parses an integer or a fraction. Any other value gives NaN. */
export const toNumber = (value: unknown): number => parseInteger(value) ?? Number(value);

/** Parses `FIRST-LAST`, `FIRST+OFFSET` or one port, as k8s.io/apimachinery/pkg/util/net does. */
export function parsePortRange(text: string): readonly [first: number, last: number] | undefined {
  const [, first, operator, second = first] = /^(\d+)(?:([-+])(\d+))?$/.exec(text.trim()) ?? [];
  return first === undefined ? undefined : [Number(first), Number(second) + (operator === '+' ? Number(first) : 0)];
}

/** Returns one notation of an IP address, or undefined for other text. Go treats `::ffff:10.0.0.1` as 10.0.0.1. */
export function parseAddress(text: string): string | undefined {
  if (ipFamily(text) === undefined) return undefined;
  const [, high, low] = /^0:0:0:0:0:ffff:(\w+):(\w+)$/.exec(expandedAddress(text)) ?? [];
  if (high === undefined || low === undefined) return expandedAddress(text);
  return Buffer.from(high.padStart(4, '0') + low.padStart(4, '0'), 'hex').join('.');
}

const parsePath = (text: string): string | undefined => (text.startsWith('/') ? posix.resolve(text) : undefined);

const readers: readonly ((text: string) => unknown)[] = [
  String,
  parseBoolean,
  parseInteger,
  parseDuration,
  parseAddress,
  parsePath,
  (text) => parseNetwork(text)?.text,
];

/** Whether two values, or two lists, are spellings of the same setting. */
export function isSameValue(a: unknown, b: unknown): boolean {
  const split = (value: unknown): readonly string[] => [value].flat().map(toText).join(',').split(',');
  const [first, second] = [split(a), split(b)];
  const isSame = (text: string, other = ''): boolean =>
    readers.some((read) => read(text) !== undefined && read(text) === read(other));
  return first.length === second.length && first.every((text, i) => isSame(text, second[i]));
}

/** Parses the arguments of a container. The last flag of a name wins, and one without a value is true. */
export function parseArgs(args: unknown): Flags {
  const words = (Array.isArray(args) ? args : []).filter((arg) => typeof arg === 'string');
  return Object.fromEntries(
    words.flatMap((word) => {
      const [, name, value = 'true'] = /^--?([^=]+)(?:=(.*))?$/s.exec(word) ?? [];
      return name === undefined ? [] : [[name.replaceAll('_', '-'), value]];
    }),
  );
}

export type Gates = Readonly<Record<string, unknown>>;

/** Parses the value of --feature-gates. The control-plane components accept the prefix `kube:`. */
export const parseGates = (text = ''): Readonly<Record<string, string | undefined>> =>
  parsePairs(text.replaceAll(/(^|,)\s*kube:/g, '$1'));

/** Returns what the operator chose for a gate, by its name or for all gates of its stage. */
export const readGate = (gates: Gates, name: string, stage?: 'Alpha' | 'Beta'): boolean | undefined =>
  parseBoolean(gates[name] ?? (stage && gates[`All${stage}`]) ?? '');

/** The other names of some controllers, and whether `*` selects them. */
const controllers = {
  bootstrapsigner: { names: ['bootstrap-signer-controller'], byDefault: false },
  tokencleaner: { names: ['token-cleaner-controller'], byDefault: false },
  nodeipam: { names: ['node-ipam-controller'], byDefault: true },
};

/** Whether the flag --controllers enables a controller. The first entry that names it decides. */
export function runsController(list: string, controller: keyof typeof controllers): boolean {
  const { names, byDefault } = controllers[controller];
  const entries = list.split(',');
  const entry = entries.find((item) => [controller, ...names].includes(item.replace(/^-/, '')));
  return entry === undefined ? byDefault && entries.includes('*') : !entry.startsWith('-');
}
