// Finds a statement that builds a resource and discards it, as in `await pkg('htop')`. The compiler accepts that.

import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import type * as Ast from 'typescript/ast';
import { type Fault, fault } from '../../core/faults.ts';
import { lineAt } from '../../core/text.ts';
import * as resources from '../../resources/index.ts';

type Syntax = typeof Ast;

/** These exports only return a value. `acceptNotes` changes its argument. */
const isFactory = (name: string): boolean =>
  name === 'sh' || (name !== 'acceptNotes' && Object.hasOwn(resources, name));

/** @throws Error if the compiler does not run */
export async function findDiscardedResources(files: readonly string[]): Promise<readonly Fault[]> {
  const sources = files
    .map((file) => ({ file, text: readFileSync(file, 'utf8') }))
    .filter(({ text }) => /\bfrom\s*['"]konverge['"]/.test(text));
  if (sources.length === 0) return [];

  const [{ API }, syntax] = await Promise.all([import('typescript/async'), import('typescript/ast')]);
  const api = new API({ cwd: '/' });
  try {
    const faults: Fault[] = [];
    for (const { file, text } of sources) {
      const { sourceFile } = await api.createSourceFile(file, text);
      for (const { name, end } of listDiscardedCalls(sourceFile, syntax))
        faults.push(describeDiscarded(name, `${relative('.', file)}:${lineAt(text, end)}`));
    }
    return faults;
  } finally {
    await api.close();
  }
}

/** Returns the name of each such call, and the offset at which the name ends. */
function listDiscardedCalls(source: Ast.SourceFile, syntax: Syntax): readonly { name: string; end: number }[] {
  const factories = new Set<string>();
  const declared = new Set<string>();
  const calls: { name: string; end: number }[] = [];

  const visit = (node: Ast.Node): undefined => {
    for (const name of listImportedFactories(node, syntax)) factories.add(name);
    const own = findDeclaredName(node, syntax);
    if (own !== undefined && syntax.isIdentifier(own)) declared.add(own.text);
    const callee = findDiscardedCallee(node, syntax);
    if (callee !== undefined && syntax.isIdentifier(callee)) calls.push({ name: callee.text, end: callee.end });
    node.forEachChild(visit);
  };
  visit(source);

  // A local declaration may hide the import.
  return calls.filter(({ name }) => factories.has(name) && !declared.has(name));
}

function listImportedFactories(node: Ast.Node, syntax: Syntax): readonly string[] {
  if (!syntax.isImportDeclaration(node)) return [];
  const { moduleSpecifier: from, importClause } = node;
  const bindings = importClause?.namedBindings;
  if (!syntax.isStringLiteral(from) || from.text !== 'konverge') return [];
  if (bindings === undefined || !syntax.isNamedImports(bindings)) return [];
  return bindings.elements.flatMap(({ name, propertyName }) =>
    isFactory((propertyName ?? name).text) ? name.text : [],
  );
}

const findDeclaredName = (node: Ast.Node, syntax: Syntax): Ast.Node | undefined =>
  syntax.isVariableDeclaration(node) ||
  syntax.isParameterDeclaration(node) ||
  syntax.isBindingElement(node) ||
  syntax.isFunctionDeclaration(node)
    ? node.name
    : undefined;

function findDiscardedCallee(node: Ast.Node, syntax: Syntax): Ast.Node | undefined {
  if (!syntax.isExpressionStatement(node)) return undefined;
  const value = syntax.isAwaitExpression(node.expression) ? node.expression.expression : node.expression;
  if (syntax.isCallExpression(value)) return value.expression;
  return syntax.isTaggedTemplateExpression(value) ? value.tag : undefined;
}

const describeDiscarded = (name: string, at: string): Fault =>
  fault('nothing-ensured', {
    at,
    message: `the result of ${name} is discarded, so this statement does nothing on a host`,
    fix: 'pass a resource to await ensure(…), a probe to read(…), and a script to command(…)',
  });
