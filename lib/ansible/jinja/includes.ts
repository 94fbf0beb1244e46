// The tags that combine templates.

import { invalid, locate, unsupported } from './errors.ts';
import { type Expression, parseExpression } from './expressions.ts';
import { withinLimits } from './limits.ts';
import { getMember } from './members.ts';
import { concat, partText } from './output.ts';
import type { Parser, Statements } from './parser.ts';
import { type Body, Scope } from './scope.ts';
import type { Tokens } from './tokens.ts';
import { Attributes, asString, type Value } from './values.ts';

const missing = (): never => invalid('the template that this tag names does not exist');

/** Reads the options of `include` or `import`. The result runs the template and returns its top-level names. */
function parseUse(tokens: Tokens, file: Expression, isInclude: boolean): (scope: Scope, output: Value[]) => Attributes {
  const optional = isInclude && tokens.skip('ignore', 'missing');
  const withContext = tokens.skip('with', 'context') || (!tokens.skip('without', 'context') && isInclude);
  return (scope, output) => {
    const { environment } = scope;
    const body = environment.load(asString(file(scope)));
    if (body === undefined && !optional) missing();
    const inner = new Scope(environment, withContext ? scope.snapshot() : environment.global);
    withinLimits(() => body?.(inner, output));
    return new Attributes((name) => (name.startsWith('_') ? undefined : inner.names.get(name)));
  };
}

function parseImport(parser: Parser): Body {
  const { tokens } = parser;
  const file = parseExpression(tokens);
  tokens.expect('as');
  const name = tokens.name();
  const run = parseUse(tokens, file, false);
  return parser.located((scope: Scope) => scope.set(name, run(scope, [])));
}

function parseFrom(parser: Parser): Body {
  const { tokens } = parser;
  const file = parseExpression(tokens);
  tokens.expect('import');
  const names: (readonly [name: string, alias: string])[] = [];
  do names.push([tokens.name(), tokens.skip('as') ? tokens.name() : tokens.peek(-1)]);
  while (tokens.skip(','));
  const run = parseUse(tokens, file, false);
  return parser.located((scope: Scope) => {
    const exported = run(scope, []);
    for (const [name, alias] of names) scope.set(alias, getMember(exported, name, name));
  });
}

function parseExtends(parser: Parser): Body {
  const { place } = parser;
  const file = parseExpression(parser.tokens);
  return parser.located((scope: Scope, output: Value[]) => {
    if (scope !== scope.root || scope.inheritance.parent) invalid('extends must occur once, at the top level');
    const body = scope.environment.load(asString(file(scope))) ?? missing();
    scope.inheritance.parent = { body, printed: output.length, place };
  });
}

function runBlock([body, ...inherited]: readonly Body[], root: Scope): Value[] {
  const scope = root.child();
  const output: Value[] = [];
  if (inherited.length > 0) scope.set('super', () => concat(runBlock(inherited, root)));
  withinLimits(() => body?.(scope, output));
  return output;
}

function parseBlock(parser: Parser): Body {
  const name = parser.tokens.name();
  const run = parser.located((scope: Scope, output: Value[]) => {
    const { blocks, parent } = scope.inheritance;
    if (parent && scope === scope.root) return;
    const bodies = blocks.flatMap((named) => named.get(name) ?? []);
    for (const part of runBlock(bodies, scope.root)) output.push(part);
  });
  const { body } = parser.block('endblock');
  parser.tokens.skip(name);
  if (parser.namedBlocks.has(name)) invalid(`the block ${name} is defined twice`);
  parser.namedBlocks.set(name, body);
  return run;
}

/** Runs a template, and then the one that it extends. */
export const withInheritance =
  (body: Body, blocks: ReadonlyMap<string, Body>): Body =>
  (scope, output) => {
    scope.inheritance.blocks.push(blocks);
    body(scope, output);
    const { parent } = scope.inheritance;
    if (parent === undefined) return;
    scope.inheritance.parent = undefined;
    locate(parent.place, () => {
      // Jinja drops some kinds of such output and keeps others.
      if (output.splice(parent.printed).map(partText).join('').trim() !== '')
        unsupported('output outside the blocks after extends');
      withinLimits(() => parent.body(scope, output));
    });
  };

export const includeStatements: Statements = {
  block: parseBlock,
  extends: parseExtends,
  from: parseFrom,
  import: parseImport,
  include: (parser) => parser.located(parseUse(parser.tokens, parseExpression(parser.tokens), true)),
};
