import { invalid, unsupported } from './errors.ts';
import { finite, percentFormat, repeat, toText } from './format.ts';
import { countSteps } from './limits.ts';
import {
  type Argument,
  asInteger,
  asNumber,
  asString,
  compare,
  contains,
  equals,
  isNumeric,
  isTuple,
  itemsOf,
  tuple,
  type Value,
  wrongType,
} from './values.ts';

type Operator = (a: Value, b: Value) => Value;

const maxBits = 4096n;
const maxInt = 2n ** maxBits;
const tooLarge = (): never => invalid(`an int exceeds the limit of ${maxBits} bits`);

const arithmetic =
  (onInts: (a: bigint, b: bigint) => bigint, onFloats: (a: number, b: number) => number): Operator =>
  (a, b) => {
    if (!isNumeric(a) || !isNumeric(b) || typeof a === 'number' || typeof b === 'number')
      return finite(onFloats(asNumber(a), asNumber(b)));
    const result = onInts(BigInt(a), BigInt(b));
    return result > maxInt || result < -maxInt ? tooLarge() : result;
  };

// A remainder has the sign of the divisor.
const intRemainder = (a: bigint, b: bigint): bigint => (b === 0n ? invalid('division by zero') : ((a % b) + b) % b);
function floatRemainder(a: number, b: number): number {
  if (a % b === 0) return 0 * b;
  return a < 0 === b < 0 ? a % b : (a % b) + b;
}

const sum = arithmetic(
  (a, b) => a + b,
  (a, b) => a + b,
);
const product = arithmetic(
  (a, b) => a * b,
  (a, b) => a * b,
);
export const remainder = arithmetic(intRemainder, floatRemainder);

export function add(a: Value, b: Value): Value {
  if (typeof a === 'string') return a + asString(b);
  if (Array.isArray(a)) return Array.isArray(b) ? itemsOf([...a, ...b]) : wrongType('a list', b);
  return isTuple(a) && isTuple(b) ? tuple([...itemsOf(a), ...itemsOf(b)]) : sum(a, b);
}

export function multiply(a: Value, b: Value): Value {
  if (typeof a === 'string') return repeat(a, asInteger(b));
  if (!Array.isArray(a)) return typeof b === 'string' || Array.isArray(b) ? multiply(b, a) : product(a, b);
  countSteps((a.length + 1) * asInteger(b));
  return Array.from({ length: asInteger(b) }, () => a).flat();
}

const exactFloat = (value: Value): number => (typeof value === 'bigint' ? asInteger(value) : asNumber(value));

/** By increasing precedence. All associate to the left, even `**`. */
export const binaryOperators: readonly Readonly<Record<string, Operator>>[] = [
  {
    '+': add,
    '-': arithmetic(
      (a, b) => a - b,
      (a, b) => a - b,
    ),
  },
  { '~': (a, b) => toText(a) + toText(b) },
  {
    '*': multiply,
    '/': (a, b) => (asNumber(b) === 0 ? invalid('division by zero') : finite(exactFloat(a) / exactFloat(b))),
    '//': arithmetic(
      (a, b) => (a - intRemainder(a, b)) / b,
      (a, b) => Math.round((a - floatRemainder(a, b)) / b) || 0 * (a / b),
    ),
    '%': (a, b) => (typeof a === 'string' ? percentFormat(a, b) : remainder(a, b)),
  },
  {
    '**': arithmetic(
      (a, b) => (a < 0n || b < 0n ? unsupported('** with a negative number') : b > maxBits ? tooLarge() : a ** b),
      () => unsupported('** with a float'),
    ),
  },
];

export type Comparison = (a: Value, b: Argument) => boolean;

export const comparisons: Readonly<Record<string, Comparison>> = {
  '==': equals,
  '!=': (a, b) => !equals(a, b),
  '<': (a, b) => compare(a, b) < 0,
  '<=': (a, b) => compare(a, b) <= 0,
  '>': (a, b) => compare(a, b) > 0,
  '>=': (a, b) => compare(a, b) >= 0,
  in: (a, b) => contains(b, a),
};
