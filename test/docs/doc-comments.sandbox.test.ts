import { rmSync } from 'node:fs';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { type ExportedValue, listExportedValues } from './doc-comments.ts';
import { repository, typeProblems } from './pages.ts';

const definitions = ['defineInventory', 'defineRole', 'play', 'playbook'];

let exported: readonly ExportedValue[];

beforeAll(() => {
  exported = listExportedValues();
});

const listResources = () => exported.filter(({ isResource }) => isResource);

it('resources are recognized by their type', () => {
  const names = listResources().map(({ name }) => name);
  // With a plain result, overloads, an alias of Resource, a subtype of it, as a constant, and from another entry point.
  expect(names).toEqual(expect.arrayContaining(['file', 'download', 'cronJob', 'user', 'archive', 'waitForRollout']));
  // A probe and a script.
  expect(names.filter((name) => ['stat', 'removal'].includes(name))).toEqual([]);
});

it('each resource and each function that defines a project has a description and an example that calls it', () => {
  const defining = exported.filter(({ name }) => definitions.includes(name));
  expect(defining).toHaveLength(definitions.length);
  const undocumented = [...listResources(), ...defining].filter(
    ({ name, description, examples }) =>
      description === '' || !examples.some((code) => new RegExp(`\\b${name}\\(`).test(code)),
  );
  expect(undocumented.map(({ name }) => name)).toEqual([]);
});

/** An example leaves out its imports, and that of a resource is part of a role's `run`. */
function toModule(code: string): string {
  const words = new Set(code.match(/\w+/g));
  const imports = exported
    .filter(({ name }) => words.has(name))
    .map(({ name, entryPoint }) => `import { ${name} } from '${entryPoint}';`);
  return `${imports.join(' ')} import type { RoleContext } from 'konverge';
declare const ensure: RoleContext['ensure'], host: RoleContext['host'], vars: { keys: string[] };
${code}
`;
}

const compilerOptions = {
  strict: true,
  module: 'nodenext',
  target: 'es2025',
  lib: ['es2026', 'esnext.disposable', 'esnext.temporal'],
  types: ['node'],
  allowImportingTsExtensions: true,
  noEmit: true,
  skipLibCheck: true,
};

it('all examples compile, and one with a wrong option does not', async () => {
  const modules = exported.flatMap(({ name, examples }) =>
    examples.map((code, i) => [`${name}-${i}.ts`, toModule(code)] as const),
  );
  const folder = repository(
    new Map([
      ...modules,
      ['wrong.ts', toModule("await ensure(directory('/srv/shop', { user: 'shop' }));")],
      ['tsconfig.json', JSON.stringify({ compilerOptions })],
    ]),
  );
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const problems = (await typeProblems(folder)).split('\n').filter((line) => /^\S/.test(line));
  expect(problems).toEqual([expect.stringMatching(/^wrong\.ts\(3,.*'user' does not exist/)]);
});
