import { mkdirSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { checkTypes } from '../../../../lib/cli/type-check/index.ts';
import { tempDir } from '../../../support/resource-harness.ts';

// The real compiler, on files that import nothing, so that each check is quick.

const options = { strict: true, module: 'nodenext', lib: ['es5'], types: [] };
const config = (more = {}) => JSON.stringify({ compilerOptions: options, ...more });
const wrong = "export const port: number = 'http';\n";
const right = 'export const port: number = 808080;\n';

async function createProject(files: Record<string, string>) {
  const folder = join(await tempDir(), 'my project (1)');
  const write = async (entries: Record<string, string>) => {
    for (const [path, text] of Object.entries(entries)) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), text);
    }
    // A result is not kept if a file is as new as the check.
    await setTimeout(20);
  };
  await write({ 'package.json': '{ "type": "module" }', 'tsconfig.json': config(), ...files });
  const check = async () => {
    const { mistakes, note } = await checkTypes(folder, [join(folder, 'site.ts')]);
    return note ?? mistakes.map(({ at = '', message }) => `${resolve(at).replace(`${folder}/`, '')} ${message}`);
  };
  /** The compiler cannot start without a temporary folder. */
  const checkWithoutCompiler = async () => {
    vi.stubEnv('TMPDIR', join(folder, 'missing'));
    return check().finally(() => vi.unstubAllEnvs());
  };
  return { folder, write, check, checkWithoutCompiler };
}

const portError = "role.ts:1:14 Type 'string' is not assignable to type 'number'. (TS2322)";

test('reports an error in an imported file, but not in one that the run does not load', async () => {
  const { check } = await createProject({ 'site.ts': "import './role.ts';", 'role.ts': wrong, 'other.ts': wrong });
  expect(await check()).toEqual([portError]);
});

test('checks a playbook that tsconfig.json leaves out, with the declarations that it includes', async () => {
  const { check } = await createProject({
    'tsconfig.json': config({
      include: ['src'],
      compilerOptions: { ...options, rootDir: 'src', outDir: 'out', composite: true },
    }),
    'src/register.ts': 'export {};\ndeclare global { const stage: string }',
    'site.ts': 'export const port: number = stage;',
  });
  expect(await check()).toEqual([portError.replace('role', 'site')]);
});

test('keeps a result until the content of a file changes', async () => {
  const project = await createProject({ 'site.ts': "import './role.ts';", 'role.ts': wrong });
  expect(await project.check()).toEqual([portError]);
  await project.write({ 'role.ts': wrong, 'notes.txt': '' });
  expect(await project.checkWithoutCompiler()).toEqual([portError]);

  // The same size and modification time.
  utimesSync(join(project.folder, 'role.ts'), 1, 1);
  expect(await project.checkWithoutCompiler()).toEqual([portError]);
  await project.write({ 'role.ts': right });
  utimesSync(join(project.folder, 'role.ts'), 1, 1);
  expect(await project.check()).toEqual([]);
});

test.each([
  [
    'an extended configuration',
    { 'base/options.json': JSON.stringify({ compilerOptions: { ...options, noUnusedLocals: true } }) },
  ],
  ['package.json', { 'package.json': '{}' }],
  ['a new declaration', { 'register.ts': 'export {};' }],
  ['a new package', { 'node_modules/@types/tool/index.d.ts': '' }],
])('does not use the result after a change of %s', async (_, change) => {
  const project = await createProject({
    'site.ts': right,
    'tsconfig.json': '{ /* shared */ "extends": ["./base/options"] }',
    'base/options.json': config(),
    'node_modules/.keep': '',
  });
  expect(await project.check()).toEqual([]);
  expect(await project.checkWithoutCompiler()).toEqual([]);
  await project.write(change);
  expect(await project.checkWithoutCompiler()).toMatch(/^types were not checked: ENOENT/);
});

test('finds a module that was missing, and ignores a damaged cache', async () => {
  const project = await createProject({ 'site.ts': "export type { Vars } from './lib/vars.ts';" });
  expect(await project.check()).toEqual([expect.stringContaining('TS2307')]);
  await project.write({ 'lib/vars.ts': 'export type Vars = string;' });
  expect(await project.check()).toEqual([]);
  const [name] = readdirSync(join(project.folder, '.konverge/types'));
  await project.write({ [`.konverge/types/${name}`]: '{"files":[' });
  expect(await project.check()).toEqual([]);
});

test("leaves out errors in a package's sources", async () => {
  const { check } = await createProject({
    'site.ts': "export { port } from 'roles';",
    'node_modules/roles/package.json': '{ "type": "module", "exports": "./index.ts" }',
    'node_modules/roles/index.ts': wrong,
  });
  expect(await check()).toEqual([]);
});

test('lists twenty errors, each with its explanation', async () => {
  const nested = 'declare const a: { b: { c: string } };\nexport const d: { b: { c: number } } = a;\n';
  const many = Array.from({ length: 22 }, (_, i) => wrong.replace(' port', ` port${i}`)).join('');
  const found = await (await createProject({ 'site.ts': nested + many })).check();
  expect(found).toHaveLength(21);
  expect(found[0]).toMatch(/^site\.ts:2:14 Type .* \(TS2322\)\n {2}The types of 'b\.c' are incompatible/);
  expect(found.at(-1)).toMatch(/ 3 more type errors$/);
});

test('reports a misspelled compiler option at its line', async () => {
  const { check } = await createProject({
    'site.ts': right,
    'tsconfig.json': '{ "compilerOptions": {\n"strcit": true } }',
  });
  expect(await check()).toEqual([expect.stringMatching(/^tsconfig\.json:2:1 Unknown compiler option 'strcit'/)]);
});

test('gives a note without tsconfig.json, and without a package that it names', async () => {
  const tsconfig = config({ compilerOptions: { ...options, types: ['missing-types'] } });
  const { folder, check } = await createProject({ 'site.ts': wrong, 'tsconfig.json': tsconfig });
  expect(await check()).toMatch(/^types were not checked: Cannot find type definition file for 'missing-types'/);
  rmSync(join(folder, 'tsconfig.json'));
  expect(await check()).toMatch(/^types were not checked: the project has no tsconfig\.json; /);
});
