import { type Checker, SignatureKind, SymbolFlags, type Symbol as TypeSymbol } from 'typescript/sync';
import { root } from '../architecture/imports.ts';
import { resolveAlias, withCompiler } from '../support/compiler.ts';

/** The source of each entry point that examples may import from. */
const entryPoints = {
  konverge: 'entries/konverge.ts',
  'konverge/ansible': 'entries/ansible.ts',
  'konverge/cluster': 'entries/cluster.ts',
  'konverge/kubernetes': 'entries/kubernetes.ts',
  'konverge/postgres': 'entries/postgres.ts',
  'konverge/mysql': 'entries/mysql.ts',
  'konverge/certificates': 'entries/certificates.ts',
};

export interface ExportedValue {
  readonly name: string;
  readonly entryPoint: string;
  /** Whether it is a function that returns a `Resource`. */
  readonly isResource: boolean;
  /** The text of its doc comment before the first tag. */
  readonly description: string;
  /** The code of each `@example`. */
  readonly examples: readonly string[];
}

/** Asks the compiler for the exported values, with what an editor shows for them. */
export function listExportedValues(): readonly ExportedValue[] {
  return withCompiler(root, (checker, exportsOf) =>
    Object.entries(entryPoints).flatMap(([entryPoint, file]) =>
      exportsOf(file).flatMap((exported) => describeValue(checker, entryPoint, exported) ?? []),
    ),
  );
}

function describeValue(checker: Checker, entryPoint: string, exported: TypeSymbol): ExportedValue | undefined {
  const symbol = resolveAlias(checker, exported);
  if (!(symbol.flags & SymbolFlags.Value)) return undefined;
  return {
    name: exported.name,
    entryPoint,
    isResource: returnsResource(checker, symbol),
    description: checker.getDocumentationCommentOfSymbol(symbol),
    examples: checker
      .getJsDocTagsOfSymbol(symbol)
      .filter(({ name }) => name === 'example')
      .map(({ text = '' }) => text.replaceAll(/^\s*```.*$/gm, '').trim()),
  };
}

function returnsResource(checker: Checker, symbol: TypeSymbol): boolean {
  const type = checker.getTypeOfSymbol(symbol);
  const signatures = type === undefined ? [] : checker.getSignaturesOfType(type, SignatureKind.Call);
  return signatures.some((signature) => {
    const result = checker.getReturnTypeOfSignature(signature);
    return ['probe', 'diff', 'apply'].every((member) => result && checker.getPropertyOfType(result, member));
  });
}
