// Python's operations on strings, where they differ from JavaScript's.

import { invalid, unsupported } from './errors.ts';
import { countCharacters, countSteps } from './limits.ts';
import { type Argument, asInteger, asString } from './values.ts';

const lineEnds = '\n\v\f\r\x1C\x1D\x1E\x85\u2028\u2029';
export const whitespace = `${lineEnds}\t\x1F \xA0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200A\u202F\u205F\u3000`;

/** For operations whose Unicode rules differ between the languages. */
export const requireAscii = (text: string, operation: string): string =>
  /\P{ASCII}/u.test(text) ? unsupported(`${operation} on text that is not ASCII`) : text;

export function strip(text: string, side: 'start' | 'end' | 'both', characters?: Argument): string {
  const removed = asString(characters ?? whitespace);
  if (/[\uD800-\uDFFF]/.test(removed)) unsupported('stripping a character above U+FFFF');
  let [start, end] = [0, text.length];
  if (side !== 'end') while (start < end && removed.includes(text.charAt(start))) start += 1;
  if (side !== 'start') while (start < end && removed.includes(text.charAt(end - 1))) end -= 1;
  return text.slice(start, end);
}

export function split(text: string, separator: Argument = null, maxSplits: Argument = -1n): string[] {
  const limit = asInteger(maxSplits);
  if (separator === '') invalid('the separator is empty');
  if (separator === null && limit >= 0) unsupported('maxsplit without a separator');
  const parts =
    separator === null ? text.split(new RegExp(`[${whitespace}]+`)).filter(Boolean) : text.split(asString(separator));
  countSteps(parts.length);
  if (limit < 0 || parts.length <= limit) return parts;
  return [...parts.slice(0, limit), parts.slice(limit).join(asString(separator))];
}

export function splitLines(text: string): string[] {
  const lines = text.split(new RegExp(`\r\n|[${lineEnds}]`));
  countSteps(lines.length);
  return lines.at(-1) === '' ? lines.slice(0, -1) : lines;
}

export function join(parts: readonly string[], separator: string): string {
  countCharacters(parts.reduce((sum, part) => sum + part.length + separator.length, 0));
  return parts.join(separator);
}

export const capitalize = (text: string): string =>
  requireAscii(text, 'capitalize').charAt(0).toUpperCase() + text.slice(1).toLowerCase();

const escapes: Readonly<Record<string, string>> = {
  '\n': '',
  '\\': '\\',
  "'": "'",
  '"': '"',
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

/** Decodes the escapes of a string literal. Python keeps the backslash of an unknown one, such as `\d`. */
export const decodeEscapes = (text: string): string =>
  text.replaceAll(/\\([0-7]{1,3}|x\p{AHex}{2}|u(?![dD][^0-7])\p{AHex}{4}|U\p{AHex}{8}|.)/gsu, (all, code: string) => {
    if (/^[xuUN\P{ASCII}]$/u.test(code)) unsupported('this escape in a string');
    if (/^[0-7]/.test(code)) return String.fromCodePoint(Number.parseInt(code, 8));
    return code.length > 1 ? String.fromCodePoint(Number.parseInt(code.slice(1), 16)) : (escapes[code] ?? all);
  });
