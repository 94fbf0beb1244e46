// Compiles an expression to a function. The parsers are in order of increasing precedence.

import { getOwn } from '../../core/objects.ts';
import { unsupported } from './errors.ts';
import { findFilter, stringFilters } from './filters.ts';
import { countCharacters, countSteps } from './limits.ts';
import { getMember, orElse, slice } from './members.ts';
import { binaryOperators, type Comparison, comparisons, multiply } from './operators.ts';
import type { Scope } from './scope.ts';
import { findTest, shortName } from './tests.ts';
import { isName, type Tokens } from './tokens.ts';
import { orUndefined } from './undefined.ts';
import {
  contains,
  dictOf,
  isNumeric,
  isTrue,
  type Keywords,
  missingElse,
  tuple,
  Undefined,
  type Value,
  wrongType,
} from './values.ts';

export type Expression = (scope: Scope) => Value;
/** What follows a value: an operator with its right side, a member, a call, a filter or a test. */
export type Suffix = (value: Value, scope: Scope) => Value;
type Arguments = (scope: Scope) => readonly [readonly Value[], Keywords];

const noArguments: Arguments = () => [[], new Map()];

/** Applies suffixes for as long as `parseSuffix` finds one. */
function chain(first: Expression, parseSuffix: () => Suffix | false): Expression {
  const suffixes: Suffix[] = [];
  for (let suffix = parseSuffix(); suffix; suffix = parseSuffix()) suffixes.push(suffix);
  if (suffixes.length === 0) return first;
  return (scope) => suffixes.reduce((value, suffix) => counted(suffix(value, scope)), first(scope));
}

function counted(value: Value): Value {
  countSteps();
  if (typeof value === 'string') countCharacters(value.length);
  return value;
}

/** Marks a result as an ordinary string, even if it equals the result of a filter such as `to_json`. */
function computed(value: Value, { environment }: Scope): Value {
  if (typeof value === 'string' && environment.keptStrings.size > 0) environment.keptStrings.delete(value);
  return value;
}

export function parseTuple(tokens: Tokens, parseItem: (tokens: Tokens) => Expression = parseExpression): Expression {
  const first = parseItem(tokens);
  if (tokens.peek() !== ',') return first;
  const items = [first];
  while (tokens.skip(',') && tokens.peek() !== ')' && tokens.peek() !== '') items.push(parseItem(tokens));
  return (scope) => tuple(items.map((item) => item(scope)));
}

export function parseExpression(tokens: Tokens): Expression {
  const value = parseOr(tokens);
  if (!tokens.skip('if')) return value;
  const condition = parseOr(tokens);
  const otherwise: Expression = tokens.skip('else') ? parseExpression(tokens) : () => missingElse;
  return (scope) => (isTrue(condition(scope)) ? value(scope) : otherwise(scope));
}

export const parseOr = (tokens: Tokens): Expression =>
  parseLogical(tokens, 'or', () => parseLogical(tokens, 'and', () => parseNot(tokens)));

const parseLogical = (tokens: Tokens, operator: 'and' | 'or', parseOperand: () => Expression): Expression =>
  chain(parseOperand(), () => {
    const right = tokens.skip(operator) && parseOperand();
    return right && ((left, scope) => (isTrue(left) === (operator === 'or') ? left : right(scope)));
  });

function parseNot(tokens: Tokens): Expression {
  if (tokens.skip('not')) {
    const operand = parseNot(tokens);
    return (scope) => !isTrue(operand(scope));
  }
  return chain(parseBinary(tokens, 0), () => parseComparison(tokens));
}

/** `a < b < c` means `a < b and b < c`. */
function parseComparison(tokens: Tokens): Suffix | false {
  const isNotIn = tokens.peek(1) === 'in' && tokens.skip('not');
  const holds: Comparison | undefined = isNotIn ? (a, b) => !contains(b, a) : getOwn(comparisons, tokens.peek());
  if (holds === undefined) return false;
  tokens.next();
  const operand = parseBinary(tokens, 0);
  const rest = parseComparison(tokens);
  return (left, scope) => {
    const right = operand(scope);
    return holds(left, right) && (rest === false || rest(right, scope));
  };
}

function parseBinary(tokens: Tokens, level: number): Expression {
  const operators = binaryOperators[level];
  if (operators === undefined)
    return chain(parseUnary(tokens), () =>
      tokens.skip('|') ? parseFilter(tokens) : tokens.skip('is') && parseTest(tokens),
    );
  return chain(parseBinary(tokens, level + 1), () => {
    const operator = getOwn(operators, tokens.peek());
    if (operator === undefined) return false;
    tokens.next();
    const right = parseBinary(tokens, level + 1);
    return (left, scope) => computed(operator(left, right(scope)), scope);
  });
}

const parseDottedName = (tokens: Tokens): string =>
  tokens.name() + (tokens.skip('.') ? `.${parseDottedName(tokens)}` : '');

const selectingFilters = new Set(['d', 'default', 'first', 'last', 'mandatory', 'ternary']);

/** Ansible has these, so they may stand in a branch that is not taken. Any other name is an error even there. */
const otherNames = {
  filter:
    /^(?:attr|batch|center|checksum|e|escape|expanduser|fileglob|from_yaml|groupby|human_readable|human_to_bytes|items|log|md5|password_hash|path_join|pow|pprint|random|realpath|relpath|safe|sha1|shuffle|slice|splitext|strftime|subelements|symmetric_difference|to_datetime|to_uuid|tojson|truncate|urlsplit|wordwrap|zip_longest)$/,
  test: /^(?:abs|callable|changed|directory|exists|failed|file|link|lower|skipped|succeeded|success|upper|url)$/,
};

function unknownOperation(kind: keyof typeof otherNames, name: string): () => never {
  const refuse = (): never => unsupported(`the ${kind} ${name}`);
  return otherNames[kind].test(shortName(name)) ? refuse : refuse();
}

export function parseFilter(tokens: Tokens): Suffix {
  const name = shortName(parseDottedName(tokens));
  const filter = findFilter(name) ?? unknownOperation('filter', name);
  const args = tokens.skip('(') ? parseArguments(tokens) : noArguments;
  return (value, scope) => {
    const result = orUndefined(() => filter(value, ...args(scope)));
    if (typeof result !== 'string' || selectingFilters.has(name)) return result;
    if (!Object.hasOwn(stringFilters, name)) return computed(result, scope);
    scope.environment.keptStrings.add(result);
    return result;
  };
}

function parseTest(tokens: Tokens): Suffix {
  const negated = tokens.skip('not');
  const name = parseDottedName(tokens);
  const test = findTest(name) ?? unknownOperation('test', name);
  let args = noArguments;
  if (tokens.skip('(')) args = parseArguments(tokens);
  else if (/^(?!(?:else|or|and)$)[\w'"[{]/.test(tokens.peek())) {
    const argument = parseUnary(tokens);
    args = (scope) => [[argument(scope)], new Map()];
  }
  return (value, scope) => {
    const result = test(value, ...args(scope));
    return negated ? !isTrue(result) : result;
  };
}

function parseArguments(tokens: Tokens): Arguments {
  const positional: Expression[] = [];
  const keywords: (readonly [string, Expression])[] = [];
  tokens.list(')', () => {
    if (tokens.peek().startsWith('*')) unsupported('unpacking arguments with * or **');
    if (tokens.peek(1) !== '=' && keywords.length === 0) return positional.push(parseExpression(tokens));
    const name = tokens.name();
    tokens.expect('=');
    return keywords.push([name, parseExpression(tokens)]);
  });
  return (scope) => [
    positional.map((item) => item(scope)),
    new Map(keywords.map(([name, item]) => [name, item(scope)])),
  ];
}

function parseUnary(tokens: Tokens): Expression {
  const start = tokens.position;
  const sign = tokens.skip('-') ? -1n : tokens.skip('+') && 1n;
  if (sign === false) return chain(parsePrimary(tokens), () => parsePostfix(tokens, start));
  const operand = parseUnary(tokens);
  return (scope) => {
    const value = operand(scope);
    return isNumeric(value) ? multiply(sign, value) : wrongType('a number', value);
  };
}

function parsePostfix(tokens: Tokens, start: number): Suffix | false {
  if (tokens.skip('(')) {
    const args = parseArguments(tokens);
    return (value, scope) =>
      orUndefined(() =>
        typeof value === 'function' ? computed(value(...args(scope)), scope) : wrongType('a function', value),
      );
  }
  if (tokens.skip('.')) {
    const name = /^\d+$/.test(tokens.peek()) ? BigInt(tokens.next()) : tokens.name();
    const source = tokens.textFrom(start);
    return (value) => getMember(value, name, source, 'attribute');
  }
  if (!tokens.skip('[')) return false;
  const bounds: (Expression | undefined)[] = [];
  do bounds.push(tokens.peek() === ':' || tokens.peek() === ']' ? undefined : parseExpression(tokens));
  while (bounds.length < 3 && tokens.skip(':'));
  const key = bounds.length === 1 && (bounds[0] ?? tokens.fail('a key'));
  tokens.expect(']');
  const source = tokens.textFrom(start);
  if (key) return (value, scope) => getMember(value, key(scope), source);
  return (value, scope) =>
    computed(
      slice(
        value,
        bounds.map((bound) => bound?.(scope)),
      ),
      scope,
    );
}

function parsePrimary(tokens: Tokens): Expression {
  const constant = tokens.skip('none') ? null : tokens.skip('(', ')') ? tuple([]) : tokens.scalar();
  if (constant !== undefined) return () => counted(constant);
  if (isName(tokens.peek())) {
    const name = tokens.next();
    return (scope) => counted(orElse(scope.get(name), () => new Undefined(`${name} is undefined`)));
  }
  if (tokens.skip('[')) {
    const items = tokens.list(']', () => parseExpression(tokens));
    return (scope) => items.map((item) => item(scope));
  }
  if (tokens.skip('{')) {
    const entries = tokens.list('}', () => {
      const key = parseExpression(tokens);
      tokens.expect(':');
      return [key, parseExpression(tokens)];
    });
    return (scope) => dictOf(entries.map((entry) => entry.map((part) => part(scope))));
  }
  if (!tokens.skip('(')) tokens.fail('a value');
  const inner = parseTuple(tokens);
  tokens.expect(')');
  return inner;
}
