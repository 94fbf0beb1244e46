// Converts values to text as Python does.

import { invalid, unsupported } from './errors.ts';
import { countCharacters, countSteps } from './limits.ts';
import {
  type Argument,
  asDict,
  asNumber,
  isTuple,
  itemsOf,
  type Keywords,
  missingElse,
  type Value,
  wrongType,
} from './values.ts';

/** Python's `str`. */
export const toText = (value: Argument): string =>
  typeof value === 'string' ? value : value === missingElse ? '' : repr(value);

function repr(value: Argument): string {
  countSteps();
  if (value === null) return 'None';
  if (typeof value === 'boolean') return value ? 'True' : 'False';
  if (typeof value === 'bigint') return String(value);
  if (typeof value === 'number') return floatText(value);
  if (typeof value === 'string') return quoted(value);
  if (Array.isArray(value)) return `[${value.map(repr).join(', ')}]`;
  if (value instanceof Map) return `{${[...value].map((entry) => entry.map(repr).join(': ')).join(', ')}}`;
  if (isTuple(value)) return `(${value.items.map(repr).join(', ')}${value.items.length === 1 ? ',' : ''})`;
  return wrongType('a value that can be printed', value);
}

export const finite = (value: number): number => (Number.isFinite(value) ? value : unsupported('infinity or NaN'));

function floatText(value: number): string {
  const size = Math.abs(finite(value));
  if (size === 0) return Object.is(value, -0) ? '-0.0' : '0.0';
  if (size < 1e-4 || size >= 1e16) return value.toExponential().replace(/(?<=e[+-])\d$/, '0$&');
  return Number.isInteger(value) ? `${value}.0` : String(value);
}

/** Like `toFixed`, but an exact half is rounded to the even digit. */
export function fixedText(value: number, digits: number): string {
  if (Math.abs(value) >= 1e21 || digits < 0 || digits > 20) unsupported('rounding at this size or precision');
  const [, down] = new RegExp(`^(.*\\.\\d{${digits}})50*$`).exec(value.toFixed(100)) ?? [];
  if (down !== undefined && /[02468]\.?$/.test(down)) return down.replace(/\.$/, '');
  return (Object.is(value, -0) ? '-' : '') + value.toFixed(digits);
}

function quoted(text: string): string {
  countCharacters(text.length);
  const quote = text.includes("'") && !text.includes('"') ? '"' : "'";
  const escaped = text.replaceAll(/\\|(?! )[\p{C}\p{Z}]/gu, (character) => {
    if ('\\\n\r\t'.includes(character)) return JSON.stringify(character).slice(1, -1);
    const hex = Number(character.codePointAt(0)).toString(16);
    if (hex.length <= 2) return `\\x${hex.padStart(2, '0')}`;
    return hex.length <= 4 ? `\\u${hex.padStart(4, '0')}` : `\\U${hex.padStart(8, '0')}`;
  });
  return quote + escaped.replaceAll(quote, `\\${quote}`) + quote;
}

export function repeat(text: string, count: number): string {
  countCharacters(text.length * count);
  return text.repeat(Math.max(count, 0));
}

export const padding = (text: string, width: number, fill = ' '): string => repeat(fill, width - itemsOf(text).length);
export const zeroFill = (text: string, width: number): string =>
  text.replace(/^[+-]?/, (sign) => sign + padding(text, width, '0'));
export const truncateToInt = (value: Argument): bigint =>
  typeof value === 'bigint' ? value : BigInt(Math.trunc(asNumber(value)));

function convert(value: Argument, type: string, precision: string | undefined): string {
  if (type === 'f') return fixedText(asNumber(value), Number(precision ?? 6));
  if (precision === undefined) {
    if (type === 's') return toText(value);
    if (type === 'd' || type === 'i') return String(truncateToInt(value));
    if (typeof value === 'bigint' && (type === 'x' || type === 'o')) return value.toString(type === 'x' ? 16 : 8);
  }
  return unsupported('this % format');
}

/** Python's `text % values`. */
export function percentFormat(text: string, values: Value): string {
  const remaining = isTuple(values) ? itemsOf(values) : [values];
  const result = text.replaceAll(
    /%(?:\((\w+)\))?([-0]?)(\d*)(?:\.(\d+))?(.?)/gs,
    (all, name: string | undefined, flag: string, width: string, precision: string | undefined, type: string) => {
      if (all === '%%') return '%';
      const field = convert(name === undefined ? remaining.shift() : asDict(values).get(name), type, precision);
      if (flag === '0' && type !== 's') return zeroFill(field, Number(width));
      return flag === '-' ? field + padding(field, Number(width)) : padding(field, Number(width)) + field;
    },
  );
  return remaining.length === 0 || values instanceof Map ? result : invalid('the % format has too many arguments');
}

/** Python's `text.format()`, without format specifications. */
export function braceFormat(text: string, args: readonly Value[], keywords: Keywords): string {
  const remaining = [...args];
  return text.replaceAll(/\{\{|\}\}|\{(\w*)\}|[{}]/g, (all, name: string | undefined) => {
    if (name === undefined) return all[1] ?? unsupported('a format specification in format()');
    return toText(name === '' ? remaining.shift() : /^\d+$/.test(name) ? args[Number(name)] : keywords.get(name));
  });
}
