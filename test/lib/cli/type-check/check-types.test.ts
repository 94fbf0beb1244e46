import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { checkTypes } from '../../../../lib/cli/type-check/index.ts';
import { runCompiler } from '../../../../lib/cli/type-check/tsc.ts';
import { root } from '../../../architecture/imports.ts';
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
  // A stub of Node's types, which would take most of each check's time.
  await write({ 'node_modules/@types/node/index.d.ts': 'interface ImportMeta { dirname: string }' });
  await write({ 'package.json': '{ "type": "module" }', 'tsconfig.json': config(), ...files });
  const check = async () => {
    const faults = await checkTypes(folder, [join(folder, 'site.ts')]);
    if (faults[0]?.id === 'types-not-checked') return faults[0].message;
    return faults.map(({ at = '', message }) => `${resolve(at).replace(`${folder}/`, '')} ${message}`);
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

const newFeatures = `new Set(['a']).difference(new Set());
new Map<string, number>().getOrInsert('a', 1);
Temporal.Now.instant();
RegExp.escape('a');
[1].values().toArray();
new Uint8Array(1).toHex();
Error.isError(await Promise.try(() => Array.fromAsync([1])));
await using stack = new AsyncDisposableStack();
export {};
`;

test("accepts the language of Node, whatever the project's lib", async () => {
  const { folder, check } = await createProject({ 'site.ts': newFeatures });
  expect(await check()).toEqual([]);
  expect(spawnSync(process.execPath, ['site.ts'], { cwd: folder, encoding: 'utf8' })).toMatchObject({ status: 0 });
});

test.each(['plain', 'cluster'])('tsc accepts the language of Node in the %s starter', async (starter) => {
  const tsconfig = readFileSync(join(root, 'starter', starter, 'tsconfig.json'), 'utf8');
  const { folder } = await createProject({ 'tsconfig.json': tsconfig, 'site.ts': newFeatures });
  expect(await runCompiler([], folder)).toBe('');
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

test('keeps a pass until the content of a file changes, and never keeps a failure', async () => {
  const project = await createProject({ 'site.ts': "import './role.ts';", 'role.ts': right, 'app.ts': '' });
  expect(await project.check()).toEqual([]);
  await project.write({ 'role.ts': right, 'notes.txt': '', 'app.ts': wrong });
  expect(await project.checkWithoutCompiler()).toEqual([]);

  // The same size and modification time.
  utimesSync(join(project.folder, 'role.ts'), 1, 1);
  expect(await project.checkWithoutCompiler()).toEqual([]);
  await project.write({ 'role.ts': wrong });
  utimesSync(join(project.folder, 'role.ts'), 1, 1);
  expect(await project.check()).toEqual([portError]);
  expect(await project.checkWithoutCompiler()).toMatch(/^types were not checked/);
});

test.each([
  [
    'an extended configuration',
    { 'base/options.json': JSON.stringify({ compilerOptions: { ...options, noUnusedLocals: true } }) },
  ],
  ['package.json', { 'package.json': '{}' }],
  ['a new declaration', { 'register.ts': 'export {};' }],
  ['a folder without sources', { 'types/vendor/cmdb.d.ts': '' }],
  ['a file that now declares a type', { 'app.ts': 'declare global {}' }],
  ['the configuration of a package', { 'node_modules/@repo/config/tsconfig.json': '{ }' }],
  ['a new package', { 'node_modules/@types/tool/index.d.ts': '' }],
])('does not use the result after a change of %s', async (_, change) => {
  const project = await createProject({
    'site.ts': right,
    'tsconfig.json': '{ /* shared */ "extends": ["@repo/config", "./base/options"] }',
    'base/options.json': config(),
    'node_modules/@repo/config/tsconfig.json': '{}',
    'types/vendor/README': '',
    'app.ts': '',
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

const withOptions = (more: object) => config({ compilerOptions: { ...options, ...more } });
const globalStage = 'export {};\ndeclare global { const stage: string }\n';

test.each<[string, string, Record<string, string>]>([
  [
    'baseUrl and options that TypeScript 7 has removed',
    "export * from '@/a'; export * from 'src/a'; await [import.meta.dirname].toSorted();",
    {
      'tsconfig.json': withOptions({
        baseUrl: '.',
        paths: { '@/*': ['src/*'] },
        module: 'commonjs',
        moduleResolution: 'node',
        target: 'es5',
        importsNotUsedAsValues: 'error',
      }),
      'src/a.ts': right,
    },
  ],
  [
    'references, and paths in an extended file',
    "export * from '@/a.ts'; stage;",
    {
      'tsconfig.json': '{ "files": [], "references": [{ "path": "./app.json" }, { "path": "./node.json" }] }',
      'app.json': '{ "include": ["src"] }',
      'node.json': '{ "extends": "./base/options.json" }',
      'base/options.json': withOptions({ paths: { '@/*': ['../src/*'] } }),
      'src/a.ts': right,
      'stage.ts': globalStage,
    },
  ],
  [
    'rules of style and output',
    'const unused = 1; export enum Stage {} export const next = (n: number) => n + 1;',
    {
      'tsconfig.json': withOptions({
        noUnusedLocals: true,
        erasableSyntaxOnly: true,
        declaration: true,
        isolatedDeclarations: true,
        noCheck: true,
      }),
    },
  ],
  [
    'the class fields of an older target',
    'class A { port: unknown = 1 } export class B extends A { port: number | undefined }',
    { 'tsconfig.json': withOptions({ target: 'es2020' }) },
  ],
  ...['preserve', 'react', 'react-native', 'react-jsx', 'react-jsxdev'].map(
    (jsx): [string, string, Record<string, string>] => [
      `jsx: ${jsx}`,
      '',
      { 'tsconfig.json': withOptions({ jsx, moduleDetection: 'force' }) },
    ],
  ),
  ['errors in unrelated declarations', 'stage;', { 'a.test.ts': globalStage + wrong, 'b.d.ts': 'interface {{' }],
  [
    'a register.ts that is not included',
    'stage;',
    { 'tsconfig.json': config({ include: ['src'] }), 'register.ts': globalStage },
  ],
  [
    'a path in types',
    'stage;',
    { 'tsconfig.json': withOptions({ types: ['./.types/env.d.ts'] }), '.types/env.d.ts': globalStage },
  ],
  [
    'the defaults of TypeScript 5',
    'export const echo = (value) => value + stage;',
    {
      'tsconfig.json': withOptions({ strict: undefined, types: undefined }),
      'node_modules/typescript/package.json': '{ "version": "5.9.3" }',
      'node_modules/@types/stage/index.d.ts': globalStage,
    },
  ],
])('with %s, reports the one real error', async (_, code, files) => {
  const { check } = await createProject({ 'site.ts': `import './role.ts'; ${code}`, 'role.ts': wrong, ...files });
  expect(await check()).toEqual([portError]);
});

test('checks a project without a package of the option types', async () => {
  const project = await createProject({
    'site.ts': right,
    'tsconfig.json': withOptions({ types: ['absent/globals'] }),
  });
  expect(await project.check()).toEqual([]);
  await project.write({ 'site.ts': wrong });
  expect(await checkTypes(project.folder, [join(project.folder, 'site.ts')])).toMatchObject([
    { id: 'type-error', message: expect.stringContaining('TS2322') },
    { id: 'type-error', message: expect.stringContaining('not installed: absent/globals') },
  ]);
});

test('a JavaScript playbook without a tsconfig.json is no fault', async () => {
  const { folder } = await createProject({ 'site.js': "export let port = 80;\nport = 'http';\n" });
  rmSync(join(folder, 'tsconfig.json'));
  expect(await checkTypes(folder, [join(folder, 'site.js')])).toEqual([]);
});

test('a check that cannot run is a fault', async () => {
  const { folder, write, check } = await createProject({
    'site.ts': `import 'roles';\n${wrong}`,
    'node_modules/roles/package.json': '{ "types": "index.d.ts" }',
    'node_modules/roles/index.d.ts': 'interface {{',
  });
  expect(await check()).toMatch(/^types were not checked: .*roles\/index\.d\.ts: /);
  await write({ 'tsconfig.json': '{ "extends": "absent" }' });
  expect(await check()).toMatch(/^types were not checked: .* extends 'absent', which was not found/);
  rmSync(join(folder, 'tsconfig.json'));
  await write({ 'site.ts': wrong });
  expect(await checkTypes(folder, [join(folder, 'site.ts')])).toMatchObject([{ id: 'type-error' }]);
});

test.each([
  withOptions({ types: ['node', 'tool'] }),
  withOptions({ types: ['./env.d.ts'] }),
  '{ "files": [], "references": [{ "path": "./node.json" }] }',
])('a type error is found with %s', async (tsconfig) => {
  const types = { 'env.d.ts': '', 'node_modules/@types/tool/index.d.ts': '' };
  const { folder } = await createProject({
    'site.ts': wrong,
    'tsconfig.json': tsconfig,
    'node.json': config(),
    ...types,
  });
  expect(await checkTypes(folder, [join(folder, 'site.ts')])).toMatchObject([{ id: 'type-error' }]);
});

test('accepts a directive that expects the error of an ignored option', async () => {
  const { check } = await createProject({
    'tsconfig.json': config({ compilerOptions: { ...options, noUnusedLocals: true } }),
    'site.ts': 'export {};\n// @ts-expect-error\nconst unused = 1;',
  });
  expect(await check()).toEqual([]);
});

test('noCheck hides no type error', async () => {
  const { folder } = await createProject({
    'tsconfig.json': config({ compilerOptions: { ...options, noCheck: true } }),
    'site.ts': wrong,
  });
  expect(await checkTypes(folder, [join(folder, 'site.ts')])).toMatchObject([{ id: 'type-error' }]);
});
