// Jinja's tests, as in `x is defined`.

import { getOwn } from '../../core/objects.ts';
import { invalid, unsupported } from './errors.ts';
import { toText } from './format.ts';
import { comparisons, remainder } from './operators.ts';
import { findMatches } from './regex.ts';
import { requireAscii } from './strings.ts';
import { passingUndefined } from './undefined.ts';
import {
  type Argument,
  Attributes,
  asString,
  contains,
  defined,
  equals,
  isNumeric,
  isTrue,
  itemsInAnyOrder,
  missingElse,
  type Operation,
  type Operations,
  Sequence,
  takes,
  Undefined,
  type Value,
} from './values.ts';

const operatorNames: Readonly<Record<string, string>> = {
  eq: '==',
  equalto: '==',
  ne: '!=',
  lt: '<',
  lessthan: '<',
  le: '<=',
  gt: '>',
  greaterthan: '>',
  ge: '>=',
};

/** Splits a version into numbers and words, for Ansible's default, loose comparison. */
function versionParts(value: Argument): Value[] {
  if (!isTrue(value)) invalid('the version is empty');
  const parts = requireAscii(toText(value), 'version').match(/\d+|[a-z]+|[^\da-z.]+/g) ?? [];
  return parts.map((part) => (/^\d/.test(part) ? BigInt(part) : part));
}

const version = takes('version operator', (value, other, operator = '==') => {
  const name = operator === '=' ? '==' : asString(operator);
  const holds = getOwn(comparisons, getOwn(operatorNames, name) ?? name) ?? unsupported('this version operator');
  return holds(versionParts(value), versionParts(other));
});

const matching = (atStart: boolean): Operation =>
  takes('pattern ignorecase multiline', (value, pattern, ignoreCase, multiline) => {
    const [match] = findMatches(toText(value), pattern, ignoreCase, multiline);
    return atStart ? match?.index === 0 : match !== undefined;
  });

function isCollection(value: Value): boolean {
  if (value instanceof Attributes || value === missingElse) unsupported('testing the type of this object');
  return typeof value === 'string' || Array.isArray(value) || value instanceof Map || value instanceof Sequence;
}

const isSubset = (a: Argument, b: Argument): boolean =>
  itemsInAnyOrder(a).every((item) => contains(itemsInAnyOrder(b), item));

export const tests: Operations = {
  all: takes('', (value) => itemsInAnyOrder(value).every(isTrue)),
  any: takes('', (value) => itemsInAnyOrder(value).some(isTrue)),
  boolean: takes('', (value) => typeof value === 'boolean'),
  contains: takes('value', contains),
  defined: takes('', (value) => !(value instanceof Undefined)),
  divisibleby: takes('num', (value, divisor) => equals(remainder(value, defined(divisor)), 0n)),
  even: takes('', (value) => equals(remainder(value, 2n), 0n)),
  false: takes('', (value) => value === false),
  falsy: takes('', (value) => !isTrue(value)),
  float: takes('', (value) => typeof value === 'number'),
  integer: takes('', (value) => typeof value === 'bigint'),
  iterable: takes('', (value) => isCollection(defined(value))),
  mapping: takes('', (value) => isCollection(value) && value instanceof Map),
  match: matching(true),
  none: takes('', (value) => value === null),
  number: takes('', isNumeric),
  odd: takes('', (value) => equals(remainder(value, 2n), 1n)),
  regex: matching(false),
  sameas: takes('other', (value, other) =>
    other === null || typeof other === 'boolean' ? value === other : unsupported('sameas with this type'),
  ),
  search: matching(false),
  sequence: takes('', (value) =>
    value instanceof Sequence && value.kind === 'view' ? unsupported('sequence on a view') : isCollection(value),
  ),
  string: takes('', (value) => typeof value === 'string'),
  subset: takes('b', isSubset),
  superset: takes('b', (value, other) => isSubset(other, value)),
  true: takes('', (value) => value === true),
  truthy: takes('', isTrue),
  undefined: takes('', (value) => value instanceof Undefined),
  version,
  version_compare: version,
};

export const shortName = (name: string): string => name.replace(/^ansible\.builtin\./, '');

export function findTest(name: string): Operation | undefined {
  const comparison = getOwn(comparisons, getOwn(operatorNames, name) ?? name);
  const test = comparison ? takes('other', comparison) : getOwn(tests, shortName(name));
  return test && (/^(?:un)?defined$/.test(shortName(name)) ? test : passingUndefined(test));
}
