import { repeat, toText } from './format.ts';
import { countSteps } from './limits.ts';
import { join } from './strings.ts';
import {
  type Argument,
  asInteger,
  compare,
  isNumeric,
  isTrue,
  isTuple,
  itemsOf,
  type Value,
  wrongType,
} from './values.ts';

/** Python's `json.dumps`. */
export function toJson(root: Value, indent: Argument = null, sortKeys?: Argument, ascii: Argument = true): string {
  const step = indent === null ? undefined : repeat(' ', asInteger(indent));
  const write = (value: Value, lineStart: string): string => {
    countSteps();
    if (value === null || isNumeric(value)) return typeof value === 'number' ? toText(value) : String(value);
    if (typeof value === 'string') return isTrue(ascii) ? escapeNonAscii(JSON.stringify(value)) : JSON.stringify(value);
    const inner = lineStart + (step ?? '');
    const layOut = (parts: readonly string[]): string =>
      step === undefined || parts.length === 0 ? join(parts, ', ') : inner + join(parts, `,${inner}`) + lineStart;
    if (Array.isArray(value) || isTuple(value)) return `[${layOut(itemsOf(value).map((item) => write(item, inner)))}]`;
    if (!(value instanceof Map)) return wrongType('a value that JSON can hold', value);
    const entries = isTrue(sortKeys) ? [...value].toSorted(([a], [b]) => compare(a, b)) : [...value];
    return `{${layOut(entries.map(([key, item]) => `${write(String(key), '')}: ${write(item, inner)}`))}}`;
  };
  return write(root, '\n');
}

const escapeNonAscii = (text: string): string =>
  text.replaceAll(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
