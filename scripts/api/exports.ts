import { join } from 'node:path';
import { isParameterDeclaration, SyntaxKind } from 'typescript/ast';
import {
  API,
  type Checker,
  SignatureKind,
  SymbolFlags,
  type Type,
  TypeFormatFlags,
  type Symbol as TypeSymbol,
} from 'typescript/sync';
import { entryPoints, root } from './entry-points.ts';
import type { Item } from './items.ts';

// API Extractor is built on the JavaScript compiler, which TypeScript 7 replaces. This asks the compiler that checks the project.

/** Types that users return or implement. For all other types a new field is an addition, unless a function takes the type. */
const implemented = new Set(['Change', 'Context', 'Fault', 'HostEntry', 'Probe', 'Problem', 'Resource', 'Step']);

/** Every export of every entry point, with its signature, parameters and fields. */
export function exportItems(): readonly Item[] {
  const api = new API({ cwd: root });
  try {
    const config = join(root, 'tsconfig.json');
    const project = api.createSnapshot({ openProjects: [config] }).getConfiguredProject(config);
    if (project === undefined) throw new Error(`TypeScript cannot open ${config}`);
    const { program, checker } = project;
    return entryPoints().flatMap(({ specifier, file }) => {
      const source = program.getSourceFile(file);
      const module = source && checker.getSymbolAtLocation(source);
      if (module === undefined) throw new Error(`${file} is not a module of ${config}`);
      const exported = checker.getExportsOfModule(module);
      // It only re-exports konverge/roles/NAME, where the details are listed.
      const details = specifier !== 'konverge/roles';
      // Only their names are promised. The fields of options are listed with the function that takes them.
      const signatureSource = program.getSourceFile(file.replace(/[^/]+$/, 'signature-types/$&'));
      const signatureModule = signatureSource && checker.getSymbolAtLocation(signatureSource);
      const namesOnly = new Set(signatureModule && checker.getExportsOfModule(signatureModule).map(({ name }) => name));
      const items = exported.flatMap((symbol) =>
        itemsOf(checker, `${specifier} ${symbol.name}`, symbol, details && !namesOnly.has(symbol.name)),
      );
      return [{ name: `entry ${specifier}` }, ...items];
    });
  } finally {
    api.close();
  }
}

function itemsOf(checker: Checker, path: string, exported: TypeSymbol, details: boolean): readonly Item[] {
  const symbol = exported.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
  if (checker.isUnknownSymbol(symbol)) return [];
  const wanted = details && isOurs(symbol);
  const items: Item[] = [];
  if (symbol.flags & SymbolFlags.Value) {
    const name = `export ${path}`;
    const type = wanted ? checker.getTypeOfSymbol(symbol) : undefined;
    items.push(...(type === undefined ? [{ name }] : valueItems(checker, name, type)));
  }
  if (symbol.flags & SymbolFlags.Type) {
    const name = `type ${path}`;
    const fields = wanted
      ? fieldsOf(checker, name, checker.getDeclaredTypeOfSymbol(symbol), implemented.has(symbol.name))
      : [];
    items.push({ name }, ...fields);
  }
  return items;
}

function valueItems(checker: Checker, name: string, type: Type): readonly Item[] {
  const signatures = [SignatureKind.Call, SignatureKind.Construct].flatMap((kind) =>
    checker.getSignaturesOfType(type, kind),
  );
  const parameters = signatures.flatMap((signature) =>
    signature.getParameters().flatMap((parameter, i): readonly Item[] => {
      const own = `${name}(${i})`;
      const isOptional = signatures.some((each) => isOmittable(each.getParameters()[i]));
      const taken = checker.getTypeOfSymbol(parameter);
      const given = taken && checker.getNonNullableType(taken);
      return [
        { name: own, parent: name, presence: isOptional ? 'optional' : 'required', signature: textOf(checker, taken) },
        ...(given === undefined ? [] : fieldsOf(checker, own, given, true)),
      ];
    }),
  );
  const members = signatures.length === 0 ? fieldsOf(checker, name, type, false) : [];
  return [{ name, signature: textOf(checker, type) }, ...parameters, ...members];
}

function isOmittable(parameter: TypeSymbol | undefined): boolean {
  const node = parameter?.valueDeclaration?.resolve();
  if (node === undefined || !isParameterDeclaration(node)) return true;
  return (node.questionToken ?? node.initializer ?? node.dotDotDotToken) !== undefined;
}

/** `isInput`: callers supply it, so it matters which fields are required. */
function fieldsOf(checker: Checker, parent: string, type: Type, isInput: boolean): readonly Item[] {
  // The name of a field whose key is a symbol holds a number that differs between runs.
  const fields = checker.getPropertiesOfType(type).filter((field) => isOurs(field) && !field.name.includes('@'));
  return fields
    .filter((field) => !isInput || !isInferred(field))
    .map((field) => ({
      name: `${parent}.${field.name}`,
      parent,
      presence: isInput ? (field.flags & SymbolFlags.Optional ? 'optional' : 'required') : '',
      signature: textOf(checker, checker.getTypeOfSymbol(field)),
    }));
}

const isOurs = ({ declarations: [first] }: TypeSymbol): boolean =>
  first !== undefined &&
  first.path.toLowerCase().startsWith(root.toLowerCase()) &&
  !first.path.slice(root.length).includes('/node_modules/');

/** Inferred from a zod schema, which the report lists as role vars or group vars. */
const isInferred = ({ declarations: [first] }: TypeSymbol): boolean =>
  first?.kind === SyntaxKind.PropertyAssignment || first?.kind === SyntaxKind.ShorthandPropertyAssignment;

const maxFullLength = 400;
const defaultFormat: TypeFormatFlags =
  TypeFormatFlags.AllowUniqueESSymbolType | TypeFormatFlags.UseAliasDefinedOutsideCurrentScope;

/** The compiler abbreviates longer types, each of its versions in another way. */
function textOf(checker: Checker, type: Type | undefined): string {
  if (type === undefined) return '';
  const print = (flags: TypeFormatFlags): string =>
    checker.typeToString(type, undefined, flags).replaceAll(`import("${root}/`, 'import("./').replaceAll(/\s+/g, ' ');
  const full = print(defaultFormat | TypeFormatFlags.NoTruncation);
  return full.length <= maxFullLength ? full : print(defaultFormat);
}
