// Python's values: an int is a bigint, a float is a number, a list is an array and a dict is a Map.

import { invalid, JinjaError, unsupported } from './errors.ts';
import { countCharacters, countSteps } from './limits.ts';

export type Key = null | boolean | bigint | string;
export type Dict = Map<Key, Value>;
export type Keywords = ReadonlyMap<string, Value>;
export type Callable = (args: readonly Value[], keywords: Keywords) => Value;
export type Value = Key | number | Value[] | Dict | Sequence | Undefined | Attributes | Callable;
/** An argument, which the template may have left out. */
export type Argument = Value | undefined;

/** A `view` is a range or a view of a dict. An `unordered` list comes from a set, whose order varies between runs. */
export class Sequence {
  readonly kind: 'tuple' | 'view' | 'unordered';
  readonly items: readonly Value[];

  constructor(kind: Sequence['kind'], items: readonly Value[]) {
    this.kind = kind;
    this.items = items;
  }
}

export class Undefined {
  readonly reason: string;

  constructor(reason: string) {
    this.reason = reason;
  }
}

/** An object that has only attributes, such as `loop`, a namespace or an imported template. */
export class Attributes {
  readonly get: (name: string) => Argument;
  readonly set: ((name: string, value: Value) => void) | undefined;
  /** Present if the object is a dict that is read on demand, and can be listed. */
  readonly keys: (() => readonly string[]) | undefined;

  constructor(get: Attributes['get'], { set, keys }: Partial<Pick<Attributes, 'set' | 'keys'>> = {}) {
    this.get = get;
    this.set = set;
    this.keys = keys;
  }
}

/** The result of `a if false`. Unlike other undefined values, it is false and prints nothing. */
export const missingElse = new Undefined('the condition is false and has no else');

export const tuple = (items: readonly Value[]): Sequence => new Sequence('tuple', items);
export const isTuple = (value: Argument): value is Sequence & { readonly kind: 'tuple' } =>
  value instanceof Sequence && value.kind === 'tuple';
export const isNumeric = (value: Argument): value is bigint | number | boolean =>
  typeof value === 'bigint' || typeof value === 'number' || typeof value === 'boolean';

export function defined(value: Argument): Exclude<Value, Undefined> {
  if (value instanceof Undefined) throw new JinjaError(value === missingElse ? 'invalid' : 'undefined', value.reason);
  return value === undefined ? invalid('an argument is missing') : value;
}

export function typeName(value: Value): string {
  if (value === null) return 'none';
  if (Array.isArray(value)) return 'list';
  if (value instanceof Map) return 'dict';
  if (value instanceof Sequence) return value.kind;
  return typeof value === 'bigint' ? 'int' : typeof value === 'number' ? 'float' : typeof value;
}

export function wrongType(expected: string, value: Argument): never {
  if (value instanceof Sequence && value.kind === 'unordered')
    unsupported('using the result of a set filter without `| sort`');
  return invalid(`expected ${expected}, got ${typeName(defined(value))}`);
}

export const asString = (value: Argument): string => (typeof value === 'string' ? value : wrongType('a string', value));
export const asDict = (value: Argument): Dict => (value instanceof Map ? value : wrongType('a dict', value));
export const asNumber = (value: Argument): number => (isNumeric(value) ? Number(value) : wrongType('a number', value));
export const asInteger = (value: Argument): number =>
  isNumeric(value) && typeof value !== 'number' && Number.isSafeInteger(Number(value))
    ? Number(value)
    : wrongType('an int of up to 53 bits', value);

/** Returns the key that `dict` uses for a value. In Python, `True` and `1` are the same key. */
export function keyIn(dict: Dict, value: Argument): Key {
  if (typeof value === 'boolean') return dict.has(BigInt(value)) ? BigInt(value) : value;
  if ((value === 0n || value === 1n) && dict.has(value === 1n)) return value === 1n;
  if (value === null || typeof value === 'string' || typeof value === 'bigint') return value;
  return unsupported(`a ${typeName(defined(value))} as a key`);
}

export function dictOf(entries: Iterable<readonly Value[]>): Dict {
  const dict: Dict = new Map();
  for (const [key, value, extra] of entries) {
    countSteps();
    if (value === undefined || extra !== undefined) invalid('expected pairs of a key and a value');
    dict.set(keyIn(dict, key), value);
  }
  return dict;
}

/** Marks a list or dict as the value of a var, which a template may not change. */
export function frozen(value: Value): Value {
  Object.freeze(value);
  return value;
}

/** Returns what a loop over the value yields, as a new array. */
export function itemsOf(value: Argument): Value[] {
  const source = value instanceof Sequence && value.kind !== 'unordered' ? value.items : value;
  if (source instanceof Map) return itemsOf([...source.keys()]);
  if (source instanceof Attributes && source.keys !== undefined) return itemsOf([...source.keys()]);
  if (typeof source !== 'string' && !Array.isArray(source)) return wrongType('a list', value);
  countSteps(source.length);
  return Array.from<Value>(source);
}

export const itemsInAnyOrder = (value: Argument): Value[] =>
  itemsOf(value instanceof Sequence ? tuple(value.items) : value);

export function isTrue(value: Argument): boolean {
  if (value === undefined || value === missingElse) return false;
  if (value instanceof Sequence) return value.items.length > 0;
  if (value instanceof Map) return value.size > 0;
  return Array.isArray(value) ? value.length > 0 : Boolean(defined(value));
}

export function equals(a: Argument, b: Argument): boolean {
  countSteps();
  if (isNumeric(a) && isNumeric(b)) return compare(a, b) === 0;
  for (const side of [a, b]) if (side instanceof Sequence && side.kind !== 'tuple') wrongType('a list', side);
  if (isTuple(a) && isTuple(b)) return equals(itemsOf(a), itemsOf(b));
  if (Array.isArray(a) && Array.isArray(b)) return a.length === b.length && a.every((item, i) => equals(item, b[i]));
  if (a instanceof Map && b instanceof Map)
    return a.size === b.size && [...a].every(([key, item]) => contains(b, key) && equals(item, b.get(keyIn(b, key))));
  return defined(a) === defined(b);
}

export function compare(a: Argument, b: Argument): number {
  countSteps();
  if (isNumeric(a) && isNumeric(b)) return a < b ? -1 : Number(a > b);
  if (typeof a === 'string' && typeof b === 'string') {
    countCharacters(a.length + b.length);
    // UTF-8 sorts by code point, as Python does.
    return Buffer.compare(Buffer.from(a), Buffer.from(b));
  }
  if (isTuple(a) && isTuple(b)) return compare(itemsOf(a), itemsOf(b));
  if (!Array.isArray(a) || !Array.isArray(b))
    return invalid(`cannot compare ${typeName(defined(a))} with ${typeName(defined(b))}`);
  const index = a.findIndex((item, i) => i < b.length && !equals(item, b[i]));
  return index < 0 ? a.length - b.length : compare(a[index], b[index]);
}

export function contains(container: Argument, item: Argument): boolean {
  if (typeof container === 'string') return container.includes(asString(item));
  if (container instanceof Map) return container.has(keyIn(container, item));
  if (container instanceof Attributes) return container.get(asString(item)) !== undefined;
  return itemsInAnyOrder(container).some((candidate) => equals(candidate, item));
}

/** Orders positional and keyword arguments by the names of the parameters. */
export function bindArguments(names: readonly string[], args: readonly Value[], keywords: Keywords): Argument[] {
  if (args.length > names.length) unsupported(`a call with more than ${names.length} arguments`);
  for (const name of keywords.keys()) if (names.indexOf(name) < args.length) unsupported(`the argument ${name}`);
  return names.map((name, i) => (i < args.length ? args[i] : keywords.get(name)));
}

/** A filter, test or method. */
export type Operation<T = Value> = (value: T, args: readonly Value[], keywords: Keywords) => Value;
export type Operations<T = Value> = Readonly<Record<string, Operation<T>>>;

/** Defines an operation by the names of its parameters, separated by spaces. Those after `*` must be named. */
export function takes<T = Value>(parameters: string, run: (value: T, ...args: Argument[]) => Value): Operation<T> {
  const names = parameters.match(/\w+/g) ?? [];
  const positional = parameters.split(' ').indexOf('*');
  return (value, args, keywords) => {
    if (positional >= 0 && args.length > positional) invalid('an argument needs its name');
    return run(value, ...bindArguments(names, args, keywords));
  };
}
