import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { root } from '../architecture/imports.ts';

let folder: string;
const at = (path: string): string => join(folder, path);
const write = (path: string, text: string): void => {
  mkdirSync(dirname(at(path)), { recursive: true });
  writeFileSync(at(path), text);
};
const backdate = (path: string): void => utimesSync(at(path), 1_700_000_000, 1_700_000_000);

// A package whose build is newer than its sources. Each module exports where it was loaded from.
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'konverge-built-'));
  write('package.json', '{ "type": "module" }');
  write('lib/index.ts', "export const from = 'the sources';");
  write('lib/deep/a.ts', '');
  write('lib/deep/a.sh', '');
  backdate('lib/deep/a.sh');
  write('roles/a/index.ts', "export const from = 'the sources of a';");
  write('roles/a/templates/x.ejs', '');
  write('scripts/build/build.ts', '');
  write('dist/built.cjs', "module.exports = { 'lib/index.ts': () => ({ from: 'dist' }) };");
  copyFileSync(join(root, 'entries/loader.ts'), at('dist/loader.ts'));
  for (const path of ['lib/deep/a.ts', 'lib/deep', 'lib/index.ts', 'roles/a/templates/x.ejs', 'roles/a/templates'])
    backdate(path);
  for (const path of ['roles/a/index.ts', 'roles/a', 'scripts/build/build.ts']) backdate(path);
});
afterEach(() => rmSync(folder, { recursive: true }));

interface Loader {
  load(name: string): Promise<object>;
}
async function loadModule(name = 'lib/index.ts', loader = at('dist/loader.ts')): Promise<object> {
  const module: Loader = await import(pathToFileURL(loader).href);
  return module.load(name);
}

it('loads the bundle when it is up to date', async () => {
  expect(await loadModule()).toHaveProperty('from', 'dist');
});

it.each([
  ['a file is edited', () => write('lib/deep/a.ts', '// edited')],
  ['a shell file is edited', () => write('lib/deep/a.sh', '# edited')],
  ['a role is edited', () => write('roles/a/index.ts', "export const from = 'the sources of a';")],
  ['a file is added', () => write('lib/deep/b.ts', '')],
  ['a file is removed', () => rmSync(at('lib/deep/a.ts'))],
  ['the bundle is missing', () => rmSync(at('dist/built.cjs'))],
  ['the build script is edited', () => write('scripts/build/build.ts', '// edited')],
])('loads every entry point from source when %s', async (_, change) => {
  change();
  expect(await loadModule()).toHaveProperty('from', 'the sources');
  expect(await loadModule('roles/a/index.ts')).toHaveProperty('from', 'the sources of a');
});

it('an edited template does not invalidate the bundle', async () => {
  write('roles/a/templates/x.ejs', 'edited');
  backdate('roles/a/templates');
  expect(await loadModule()).toHaveProperty('from', 'dist');
});

it('an installed package uses its bundle regardless of file times', async () => {
  const installed = 'node_modules/konverge';
  write(`${installed}/dist/built.cjs`, "module.exports = { 'lib/index.ts': () => ({ from: 'dist' }) };");
  write(`${installed}/lib/index.ts`, '');
  copyFileSync(join(root, 'entries/loader.ts'), at(`${installed}/dist/loader.ts`));
  expect(await loadModule('lib/index.ts', at(`${installed}/dist/loader.ts`))).toHaveProperty('from', 'dist');
});

it('the bundle can require and import modules, and its stack traces name its file', () => {
  copyFileSync(join(root, 'dist/loader.js'), at('dist/loader.js'));
  write('dist/other.js', "export const name = 'imported';");
  write(
    'dist/built.cjs',
    `module.exports['lib/index.ts'] = () => ({ sep: require('node:path').sep, other: importModule('./other.js'), stack: new Error().stack });`,
  );
  const script = `import('./dist/loader.js').then(({ load }) => load('lib/index.ts'))
  .then(async ({ sep, other, stack }) => console.log(sep, (await other).name, stack))`;
  const output = execFileSync(process.execPath, ['--eval', script], { cwd: folder, encoding: 'utf8' });
  expect(output).toMatch(/^\/ imported Error\n.*dist\/built\.cjs:1:/);
});
