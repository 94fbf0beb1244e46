// Compiles a template to a function.

import { invalid, locate, unsupported } from './errors.ts';
import { type Expression, parseExpression, parseFilter, parseOr, parseTuple, type Suffix } from './expressions.ts';
import { includeStatements, withInheritance } from './includes.ts';
import { type Source, type Syntax, tokenize } from './lexer.ts';
import { withinLimits } from './limits.ts';
import { orElse } from './members.ts';
import { concat, print } from './output.ts';
import { Parser, type Statements } from './parser.ts';
import { isNative } from './rules.ts';
import type { Body, Scope } from './scope.ts';
import type { Tokens } from './tokens.ts';
import {
  type Argument,
  Attributes,
  bindArguments,
  isTrue,
  itemsOf,
  Undefined,
  type Value,
  wrongType,
} from './values.ts';

function parseIf(parser: Parser): Body {
  const condition = parseTuple(parser.tokens, parseOr);
  const holds = parser.located((scope: Scope) => isTrue(condition(scope)));
  const { body, end } = parser.block('elif', 'else', 'endif');
  const otherwise = end === 'elif' ? parseIf(parser) : end === 'else' ? parser.block('endif').body : undefined;
  return (scope, output) => (holds(scope) ? body : otherwise)?.(scope, output);
}

type Assignment = (scope: Scope, value: Value) => void;

function parseTargets(tokens: Tokens): Assignment {
  const first = parseTarget(tokens);
  const targets = [first];
  while (tokens.skip(',')) targets.push(parseTarget(tokens));
  if (targets.length === 1) return first;
  return (scope, value) => {
    const items = itemsOf(value);
    if (items.length !== targets.length) invalid(`expected ${targets.length} values to unpack`);
    for (const [i, item] of items.entries()) targets[i]?.(scope, item);
  };
}

function parseTarget(tokens: Tokens): Assignment {
  if (tokens.skip('(')) {
    const targets = parseTargets(tokens);
    tokens.expect(')');
    return targets;
  }
  const name = tokens.name();
  if (!tokens.skip('.')) return (scope, value) => scope.set(name, value);
  const attribute = tokens.name();
  return (scope, value) => {
    const target = scope.get(name);
    return target instanceof Attributes && target.set ? target.set(attribute, value) : wrongType('a namespace', target);
  };
}

function loopAt(items: readonly Value[], i: number): Attributes {
  return new Attributes((name) => {
    const attributes: Readonly<Record<string, Argument>> = {
      index: BigInt(i + 1),
      index0: BigInt(i),
      revindex: BigInt(items.length - i),
      revindex0: BigInt(items.length - i - 1),
      first: i === 0,
      last: i === items.length - 1,
      length: BigInt(items.length),
      previtem: items[i - 1],
      nextitem: items[i + 1],
      cycle: (values) => orElse(values[i % values.length], () => invalid('cycle needs a value')),
    };
    return Object.hasOwn(attributes, name) ? attributes[name] : unsupported('this attribute of loop');
  });
}

function parseFor(parser: Parser): Body {
  const { tokens, place } = parser;
  const assign = parseTargets(tokens);
  tokens.expect('in');
  const iterable = parseTuple(tokens, parseOr);
  const condition = tokens.skip('if') ? parseExpression(tokens) : undefined;
  if (tokens.skip('recursive')) unsupported('a recursive loop');
  const enter = parser.located((scope: Scope, item: Value) => {
    const inner = scope.child();
    assign(inner, item);
    return inner;
  });
  const isSelected = parser.located((scope: Scope, item: Value) => !condition || isTrue(condition(enter(scope, item))));
  const { body, end } = parser.block('else', 'endfor');
  const otherwise = end === 'else' ? parser.block('endfor').body : undefined;
  const changed = (): never => locate(place, () => unsupported('a loop that changes its own list or condition'));
  return (scope, output) => {
    const value = locate(place, () => iterable(scope));
    const all = locate(place, () => itemsOf(value));
    const selected = all.map((item) => isSelected(scope, item));
    const items = all.filter((_, i) => selected[i]);
    let index = 0;
    for (const [i, item] of all.entries()) {
      // Jinja evaluates the condition early or late, depending on the attributes of `loop` that the body reads.
      if (isSelected(scope, item) !== selected[i]) changed();
      if (!selected[i]) continue;
      const inner = enter(scope, item);
      inner.set('loop', loopAt(items, index++));
      body(inner, output);
    }
    if (Array.isArray(value) && value.length !== all.length) changed();
    if (items.length === 0) otherwise?.(scope.child(), output);
  };
}

/** Reads a block whose output is a value, after the filters in the rest of the current tag. */
function parseCapture(parser: Parser, end: string, filters: Suffix[] = []): Expression {
  // Before 2.19, Ansible would convert the output of each such block to a list or dict.
  if (parser.kind !== 'file' && !isNative()) unsupported(`a block with ${end} in a var`);
  while (parser.tokens.skip('|')) filters.push(parseFilter(parser.tokens));
  const apply = parser.located((text: Value, scope: Scope) =>
    filters.reduce<Value>((value, filter) => filter(value, scope), text),
  );
  const { body } = parser.block(end);
  return (scope) => {
    const inner = scope.child();
    const output: Value[] = [];
    body(inner, output);
    return apply(concat(output), inner);
  };
}

function parseSet(parser: Parser): Body {
  const assign = parser.located(parseTargets(parser.tokens));
  const value = parser.tokens.skip('=') ? parser.located(parseTuple(parser.tokens)) : parseCapture(parser, 'endset');
  return (scope) => assign(scope, value(scope));
}

function parseMacro(parser: Parser): Body {
  const { tokens } = parser;
  const assign = parser.located(parseTarget(tokens));
  tokens.expect('(');
  const parameters = tokens.list(')', () => ({
    name: tokens.name(),
    fallback: tokens.skip('=') && parseExpression(tokens),
  }));
  const names = parameters.map(({ name }) => name);
  const result = parseCapture(parser, 'endmacro');
  return (scope) =>
    assign(scope, (args, keywords) => {
      const inner = scope.child();
      const values = bindArguments(names, args, keywords);
      for (const [i, name] of names.entries())
        inner.set(
          name,
          orElse(values[i], () => new Undefined(`${name} is undefined`)),
        );
      for (const [i, { name, fallback }] of parameters.entries())
        if (fallback && values[i] === undefined) inner.set(name, fallback(inner));
      return withinLimits(() => result(inner));
    });
}

const statements: Statements = {
  ...includeStatements,
  filter: (parser) => parser.located(print(parseCapture(parser, 'endfilter', [parseFilter(parser.tokens)]))),
  for: parseFor,
  if: parseIf,
  macro: parseMacro,
  set: parseSet,
};

export function compile(source: Source, syntax: Syntax, start: number): Body {
  const parser = new Parser(source, tokenize(source, syntax, start), statements);
  return locate(
    () => parser.place(),
    () => withInheritance(parser.block().body, parser.namedBlocks),
  );
}
