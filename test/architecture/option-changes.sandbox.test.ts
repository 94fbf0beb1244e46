// The walk itself is too slow for CI: test/faults/option-changes.servers.test.ts.

import { type Checker, SignatureKind, type Symbol as TypeSymbol } from 'typescript/sync';
import { expect, test } from 'vitest';
import { walks } from '../faults/option-changes/index.ts';
import { samples } from '../fuzz/resource-samples.ts';
import * as resources from '../support/all-resources.ts';
import { resolveAlias, withCompiler } from '../support/compiler.ts';
import { root } from './imports.ts';

const entryPoints = ['konverge', 'certificates', 'mysql', 'postgres'].map((name) => `entries/${name}.ts`);

/** The members of a string or an array are declared elsewhere. */
const isOurs = ({ declarations: [first] }: TypeSymbol): boolean =>
  first !== undefined &&
  !first.path.includes('/node_modules/') &&
  first.path.toLowerCase().startsWith(root.toLowerCase());

/** Returns the fields of each parameter of a function, for each of its overloads. */
function listFields(checker: Checker, exported: TypeSymbol) {
  const type = checker.getTypeOfSymbol(resolveAlias(checker, exported));
  const signatures = type === undefined ? [] : checker.getSignaturesOfType(type, SignatureKind.Call);
  return signatures.flatMap((signature) =>
    signature.getParameters().map((parameter, position) => {
      const declared = checker.getTypeOfSymbol(parameter);
      const given = declared && checker.getNonNullableType(declared);
      const fields = given === undefined ? [] : checker.getPropertiesOfType(given).filter(isOurs);
      // The name of a field whose key is a symbol has an @.
      return { position, fields: fields.map(({ name }) => name).filter((name) => !name.includes('@')) };
    }),
  );
}

const parameters = withCompiler(root, (checker, exportsOf) => {
  const exported = entryPoints.flatMap(exportsOf).filter(({ name }) => name in resources);
  return new Map(exported.map((symbol) => [symbol.name, listFields(checker, symbol)]));
});

/** Lists the fields of the resource's parameters. A parameter after the id that has no fields is listed as `(1)`. */
function listOptions(name: string): readonly string[] {
  const own = parameters.get(name) ?? [];
  const withFields = new Set([0, ...own.filter(({ fields }) => fields.length > 0).map(({ position }) => position)]);
  const declared = own.flatMap(({ position, fields }) => (withFields.has(position) ? fields : `(${position})`));

  // Of a union, the compiler lists only the common fields.
  const sampled = (samples[name] ?? []).flatMap((args) =>
    args.flatMap((arg, i) => (i > 0 && withFields.has(i) ? Object.keys(arg) : [])),
  );
  return [...new Set([...declared, ...sampled])];
}

test('every resource has a walk through its options, or a reason', () => {
  const names = new Set(Object.keys(walks).map((key) => key.split(' ')[0]));
  expect(names).toEqual(new Set(Object.keys(resources)));
});

test('every option has a change, or a reason', () => {
  expect(new Set(parameters.keys())).toEqual(new Set(Object.keys(resources)));
  expect(listOptions('file')).toEqual(expect.arrayContaining(['mode', 'from']));
  expect(listOptions('symlink')).toEqual(['(1)']);

  const missing = Object.entries(walks).flatMap(([name, walk]) =>
    typeof walk === 'string'
      ? []
      : listOptions(name).flatMap((option) => (option in walk.options ? [] : `${name}: ${option}`)),
  );
  expect(missing, 'add each to its resource in test/faults/option-changes').toEqual([]);
});
