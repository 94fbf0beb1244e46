import { invalid, unsupported } from './errors.ts';
import { toText } from './format.ts';
import { getMember, orElse, slice } from './members.ts';
import { add } from './operators.ts';
import { join } from './strings.ts';
import { findTest } from './tests.ts';
import { wholeDict } from './undefined.ts';
import {
  type Argument,
  asDict,
  asInteger,
  asString,
  bindArguments,
  compare,
  contains,
  type Dict,
  defined,
  dictOf,
  isTrue,
  isTuple,
  itemsInAnyOrder,
  itemsOf,
  keyIn,
  type Operation,
  type Operations,
  Sequence,
  takes,
  tuple,
  Undefined,
  type Value,
} from './values.ts';

/** Reads the `attribute` argument of a filter, a path such as `addresses.0`. */
export function attributeOf(item: Value, path: Argument = null, fallback: Argument = null): Value {
  if (path === null) return item;
  const keys =
    typeof path === 'string' ? path.split('.').map((key) => (/^\d+$/.test(key) ? BigInt(key) : key)) : [path];
  return keys.reduce<Value>((value, key) => {
    const found = getMember(value, key, 'the attribute of an item');
    return found instanceof Undefined ? (fallback ?? found) : found;
  }, item);
}

function sortKey(item: Value, caseSensitive: Argument, attribute: Argument): Value {
  const key = attributeOf(item, attribute);
  return typeof key === 'string' && !isTrue(caseSensitive) ? key.toLowerCase() : key;
}

function sort(value: Value, reverse: Argument, caseSensitive: Argument, attribute: Argument): Value[] {
  const paths = typeof attribute === 'string' ? attribute.split(',') : [attribute];
  return itemsInAnyOrder(value)
    .map((item) => ({ item, key: paths.map((path) => sortKey(item, caseSensitive, path)) }))
    .toSorted((a, b) => compare(a.key, b.key) * (isTrue(reverse) ? -1 : 1))
    .map(({ item }) => item);
}

const isHashable = (value: Value): boolean =>
  isTuple(value) ? value.items.every(isHashable) : !Array.isArray(value) && !(defined(value) instanceof Map);

function unique(value: Value, caseSensitive: Argument, attribute?: Argument): Value[] {
  const items = itemsOf(value);
  // An error even in a var, where other filters make the var undefined.
  if (items.some((item) => attributeOf(item, attribute) instanceof Undefined)) invalid('an item is undefined');
  // Ansible ignores case only if Python can put all items in a set.
  const exact = isTrue(caseSensitive) || !items.every((item) => isHashable(attributeOf(item, attribute)));
  const strings = new Set<string>();
  const others: Value[] = [];
  return items.filter((item) => {
    const key = sortKey(item, exact, attribute);
    return typeof key === 'string' ? !strings.has(key) && strings.add(key) : !contains(others, key) && others.push(key);
  });
}

const setFilter = (select: (a: Value[], b: Value[]) => Value[]): Operation =>
  takes('b', (value, other) => {
    const [a, b] = [itemsInAnyOrder(value), itemsInAnyOrder(other)];
    if (![...a, ...b].every(isHashable)) return unique(select(itemsOf(value), itemsOf(other)), true);
    const items = unique(select(a, b), true);
    return items.length > 1 ? new Sequence('unordered', items) : items;
  });

const selecting =
  (keep: boolean, byAttribute: boolean): Operation =>
  (value, args, keywords) => {
    const [name = 'truthy', ...rest] = byAttribute ? args.slice(1) : args;
    const test = findTest(asString(name)) ?? unsupported('the test that selects the items');
    const path = byAttribute ? defined(args[0]) : null;
    return isTrue(value)
      ? itemsOf(value).filter((item) => isTrue(test(attributeOf(item, path), rest, keywords)) === keep)
      : [];
  };

const flatten = (value: Value, levels: number, skipNulls: boolean): Value[] =>
  itemsOf(value).flatMap((item) => {
    if (skipNulls && contains([null, 'None', 'null'], item)) return [];
    return levels > 0 && (Array.isArray(item) || isTuple(item)) ? flatten(item, levels - 1, skipNulls) : [item];
  });

function merge(base: Dict, override: Dict, recursive: boolean): Dict {
  // Ansible takes the order of the keys from the second of two equal dicts.
  if (contains([base], override)) return dictOf(override);
  const merged = [...override].map(([key, value]) => {
    const old = base.get(keyIn(base, key));
    return [key, recursive && old instanceof Map && value instanceof Map ? merge(old, value, true) : defined(value)];
  });
  return dictOf([...base, ...merged]);
}

const itemAt = (items: readonly Value[], index: number): Value =>
  orElse(items.at(index), () => new Undefined('the list is empty'));
const length = takes('', (value) => BigInt((Array.isArray(value) ? value : itemsInAnyOrder(value)).length));

export const collectionFilters: Operations = {
  combine: (value, args, keywords) => {
    const [recursive, lists = 'replace'] = bindArguments(['recursive', 'list_merge'], [], keywords);
    if (lists !== 'replace') unsupported('the argument list_merge');
    const dicts = flatten([value, ...args], 1, true)
      .map(asDict)
      .map(wholeDict);
    return dicts.reduceRight((override, base) => merge(base, override, isTrue(recursive)), dictOf([]));
  },
  count: length,
  dict2items: takes('key_name value_name', (dict, keyName = 'key', valueName = 'value') =>
    [...wholeDict(asDict(dict))].map(([key, value]) =>
      dictOf([
        [keyName, key],
        [valueName, value],
      ]),
    ),
  ),
  dictsort: takes('case_sensitive by reverse', (dict, caseSensitive, by = 'key', reverse) => {
    const position = by === 'key' ? 0n : by === 'value' ? 1n : invalid('dictsort sorts by key or value');
    return sort([...wholeDict(asDict(dict))].map(tuple), reverse, caseSensitive, position);
  }),
  difference: setFilter((a, b) => a.filter((item) => !contains(b, item))),
  extract: takes('container morekeys', (key, container = defined(undefined), more) =>
    [key, ...[more ?? []].flat()].reduce<Value>(
      (value, name) => getMember(value, name, 'an extracted item'),
      container,
    ),
  ),
  first: takes('', (value) => itemAt(itemsOf(value), 0)),
  flatten: takes('levels skip_nulls', (value, levels = null, skipNulls = true) =>
    flatten(value, levels === null ? Number.POSITIVE_INFINITY : asInteger(levels), isTrue(skipNulls)),
  ),
  intersect: setFilter((a, b) => a.filter((item) => contains(b, item))),
  items2dict: takes('key_name value_name', (value, keyName = 'key', valueName = 'value') =>
    dictOf(itemsOf(value).map((item) => [keyName, valueName].map((name) => defined(getMember(item, name, 'a key'))))),
  ),
  join: takes('d attribute', (value, separator = '', attribute) =>
    join(
      itemsOf(value).map((item) => toText(attributeOf(item, attribute))),
      toText(separator),
    ),
  ),
  last: takes('', (value) => itemAt(itemsOf(value), -1)),
  length,
  list: takes('', (value) => (value instanceof Sequence && value.kind === 'unordered' ? value : itemsOf(value))),
  max: takes('case_sensitive attribute', (value, exact, attribute) => itemAt(sort(value, true, exact, attribute), 0)),
  min: takes('case_sensitive attribute', (value, exact, attribute) => itemAt(sort(value, false, exact, attribute), 0)),
  product: takes('other', (value, other) => itemsOf(value).flatMap((a) => itemsOf(other).map((b) => tuple([a, b])))),
  reject: selecting(false, false),
  rejectattr: selecting(false, true),
  reverse: takes('', (value) => slice(typeof value === 'string' ? value : itemsOf(value), [null, null, -1n])),
  select: selecting(true, false),
  selectattr: selecting(true, true),
  sort: takes('reverse case_sensitive attribute', sort),
  sum: takes('attribute start', (value, attribute, start = 0n) => {
    const items = itemsOf(value).map((item) => attributeOf(item, attribute));
    // Python 3.12 changed how such a sum is rounded.
    return items.some((item) => typeof item === 'number') ? unsupported('a sum of floats') : items.reduce(add, start);
  }),
  union: setFilter((a, b) => [...a, ...b]),
  unique: takes('case_sensitive attribute', unique),
  zip: takes('other', (value, other) => {
    const second = itemsOf(other);
    return itemsOf(value)
      .slice(0, second.length)
      .map((item, i) => tuple([item, itemAt(second, i)]));
  }),
};
