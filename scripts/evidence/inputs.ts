import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { specifiers } from '../../test/architecture/imports.ts';
import { digestOf, filesIn } from '../../test/lab/digest.ts';
import { type DeclaredTest, withoutDeclaration } from './declarations.ts';

// The files whose change makes a test's result outstanding: those that it covers, and its helpers.

/** Every test starts the lab through this command, so counting it would tie all results to all of the lab. */
const labCommand = 'test/lab/cli.ts';

/** Returns the paths in test/ that a file imports or names: playbooks, inventories and their group vars. */
export function helpersNamedIn(file: string, source: string): readonly string[] {
  const matches = (pattern: RegExp): readonly string[] => [...source.matchAll(pattern)].map(([, text = '']) => text);
  const neighbours = [...specifiers(source).filter((text) => text.startsWith('.')), ...matches(/groupVars\('(\w+)'/g)];
  return [
    ...neighbours.map((path) => join(dirname(file), path)),
    ...matches(/'(test\/[\w/.-]+\.ts)'/g),
    ...matches(/labInventory\('([\w-]+)'\)/g).map((name) => `test/lab/variants/${name}.ts`),
  ].filter((path) => path.startsWith('test/') && path !== labCommand);
}

/** Returns the helpers of a test, their helpers, and so on. */
export function helpersOf(test: string): readonly string[] {
  const found = new Set([test]);
  // The loop also visits the paths that it adds.
  for (const path of found) {
    if (!path.endsWith('.ts')) continue;
    // Some names are text of a project that the test writes.
    for (const helper of helpersNamedIn(path, readFileSync(path, 'utf8')).filter(existsSync)) found.add(helper);
  }
  return [...found].slice(1);
}

/** Returns `TEST: PATH` for each covered path that does not exist. */
export const missingCovers = (tests: readonly DeclaredTest[]): readonly string[] =>
  tests.flatMap(({ path, covers }) => covers.filter((each) => !existsSync(each)).map((each) => `${path}: ${each}`));

/** Identifies the code that a result is about. The test's name and its list of features are not part of it. */
export const digestOfTest = ({ path, covers }: DeclaredTest): string =>
  digestOf(withoutDeclaration(readFileSync(path, 'utf8')), filesIn([...covers, ...helpersOf(path)]));
