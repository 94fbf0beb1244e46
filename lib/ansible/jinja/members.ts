// Attributes, items, slices and methods.

import { getOwn } from '../../core/objects.ts';
import { invalid, unsupported } from './errors.ts';
import { braceFormat, padding, zeroFill } from './format.ts';
import { countSteps } from './limits.ts';
import { isNative } from './rules.ts';
import { capitalize, join, requireAscii, split, splitLines, strip } from './strings.ts';
import { wholeDict } from './undefined.ts';
import {
  type Argument,
  Attributes,
  asInteger,
  asString,
  type Dict,
  defined,
  dictOf,
  equals,
  isNumeric,
  isTuple,
  itemsOf,
  type Keywords,
  keyIn,
  missingElse,
  type Operations,
  Sequence,
  takes,
  tuple,
  Undefined,
  type Value,
  wrongType,
} from './values.ts';

const alternatives = (value: Argument): string[] => (isTuple(value) ? value.items : [value]).map(asString);

const stringMethods: Operations<string> = {
  capitalize: takes('', capitalize),
  count: takes('sub', (text, part) => BigInt(split(text, asString(part)).length - 1)),
  endswith: takes('suffix', (text, ends) => alternatives(ends).some((end) => text.endsWith(end))),
  find: takes('sub', (text, part) => BigInt(requireAscii(text, 'find').indexOf(asString(part)))),
  format: braceFormat,
  isdigit: takes('', (text) => /^\d+$/.test(requireAscii(text, 'isdigit'))),
  join: takes('iterable', (text, parts) => join(itemsOf(parts).map(asString), text)),
  ljust: takes('width', (text, width) => text + padding(text, asInteger(width))),
  lower: takes('', (text) => text.toLowerCase()),
  lstrip: takes('chars', (text, characters) => strip(text, 'start', characters)),
  replace: takes('old new count', (text, from, to, count) => join(split(text, asString(from), count), asString(to))),
  rjust: takes('width', (text, width) => padding(text, asInteger(width)) + text),
  rstrip: takes('chars', (text, characters) => strip(text, 'end', characters)),
  split: takes('sep maxsplit', split),
  splitlines: takes('', splitLines),
  startswith: takes('prefix', (text, starts) => alternatives(starts).some((start) => text.startsWith(start))),
  strip: takes('chars', (text, characters) => strip(text, 'both', characters)),
  upper: takes('', (text) => text.toUpperCase()),
  zfill: takes('width', (text, width) => zeroFill(text, asInteger(width))),
};

/** Values of vars are frozen. Ansible copies them at some reads and not at others, so a change may be lost. */
function change(target: object, apply: () => void): null {
  if (Object.isFrozen(target)) unsupported('changing a list or dict of a var or of another template');
  apply();
  return null;
}

const listMethods: Operations<Value[]> = {
  append: takes('object', (list, item) => change(list, () => list.push(defined(item)))),
  copy: takes('', itemsOf),
  extend: takes('iterable', (list, items) => change(list, () => list.push(...itemsOf(items)))),
  index: takes('value', (list, item) => {
    const index = list.findIndex((candidate) => equals(candidate, item));
    return index < 0 ? invalid('the value is not in the list') : BigInt(index);
  }),
};

/** Python's `dict()`. */
export function buildDict([source = [], extra]: readonly Value[], keywords: Keywords): Dict {
  if (extra !== undefined) invalid('expected at most one positional argument');
  return dictOf([...(source instanceof Map ? source : itemsOf(source).map(itemsOf)), ...keywords]);
}

const view = (items: Iterable<Value>): Value =>
  isNative() ? itemsOf([...items]) : new Sequence('view', itemsOf([...items]));

const dictMethods: Operations<Dict> = {
  copy: takes('', dictOf),
  get: takes('key default', (dict, key, fallback = null) => orElse(dict.get(keyIn(dict, key)), () => fallback)),
  items: takes('', (dict) => view([...wholeDict(dict)].map(tuple))),
  keys: takes('', (dict) => view(dict.keys())),
  update: (dict, args, keywords) =>
    change(dict, () => {
      for (const [key, value] of buildDict(args, keywords)) dict.set(keyIn(dict, key), value);
    }),
  values: takes('', (dict) => view(wholeDict(dict).values())),
};

// Python has these too, so `item.title is defined` must not be false for a string.
const otherAttributes = {
  string:
    /^(?:casefold|center|encode|expandtabs|format_map|r?index|is(?:alnum|alpha|ascii|decimal|identifier|lower|numeric|printable|space|title|upper)|maketrans|r?partition|remove(?:pre|suf)fix|rfind|rsplit|swapcase|title|translate)$/,
  list: /^(?:clear|count|insert|pop|remove|reverse|sort)$/,
  dict: /^(?:clear|fromkeys|pop|popitem|setdefault)$/,
  number: /^(?:as_integer_ratio|bit_\w+|conjugate|denominator|\w+_bytes|hex|imag|is_integer|numerator|real)$/,
};

/** Like `??`, but none is a value. */
export const orElse = <T extends Argument>(value: Argument, fallback: () => T): Value | T =>
  value === undefined ? fallback() : value;

function findAttribute(value: Value, name: Value): Argument {
  if (typeof name !== 'string') return undefined;
  const find = <T>(receiver: T, methods: Operations<T>, others: RegExp): Argument => {
    if (others.test(name) || /^__\w+__$/.test(name)) unsupported(`the Python attribute ${name}`);
    const method = getOwn(methods, name);
    return method && ((args, keywords) => method(receiver, args, keywords));
  };
  if (value instanceof Attributes) return value.get(name);
  if (typeof value === 'string') return find(value, stringMethods, otherAttributes.string);
  if (Array.isArray(value)) return find(value, listMethods, otherAttributes.list);
  if (value instanceof Map) return find(value, dictMethods, otherAttributes.dict);
  return value === null || isNumeric(value) ? find(value, {}, otherAttributes.number) : wrongType('a dict', value);
}

function findItem(value: Value, key: Value): Argument {
  if (value instanceof Map) return value.get(keyIn(value, key));
  if (isNative() && key !== missingElse) defined(key);
  if (typeof key !== 'bigint' && typeof key !== 'boolean') return undefined;
  if (Array.isArray(value)) return value.at(Number(key));
  if (typeof value === 'string' || isTuple(value)) return itemsOf(value).at(Number(key));
  return value instanceof Sequence ? wrongType('a list', value) : undefined;
}

/** `a.b` prefers the attribute and `a['b']` the item. `source` names the result if it is undefined. */
export function getMember(value: Value, key: Value, source: string, prefer: 'attribute' | 'item' = 'item'): Value {
  if (value instanceof Undefined) return value === missingElse ? defined(value) : value;
  const [first, second] = prefer === 'item' ? [findItem, findAttribute] : [findAttribute, findItem];
  const found = orElse(first(value, key), () => second(value, key));
  return orElse(found, () => new Undefined(`${source} is undefined`));
}

export function range(start: number, stop: number, step: number): number[] {
  const length = step === 0 ? invalid('the step is zero') : Math.ceil((stop - start) / step);
  countSteps(length);
  return Array.from({ length }, (_, i) => start + i * step);
}

export function slice(value: Value, [start = null, stop = null, by = null]: readonly Argument[]): Value {
  if (value instanceof Undefined) return getMember(value, null, '');
  if (typeof value !== 'string' && !Array.isArray(value) && !isTuple(value)) wrongType('a list or string', value);
  const items = itemsOf(value);
  const step = asInteger(by ?? 1n);
  const [low, high] = step > 0 ? [0, items.length] : [-1, items.length - 1];
  const position = (bound: Value, atLow: boolean): number => {
    if (bound === null) return atLow ? low : high;
    const index = asInteger(bound);
    return Math.min(Math.max(index < 0 ? index + items.length : index, low), high);
  };
  const result = range(position(start, step > 0), position(stop, step < 0), step).map((i) => items[i] ?? null);
  return typeof value === 'string' ? result.map(asString).join('') : isTuple(value) ? tuple(result) : result;
}
