import { execFileSync } from 'node:child_process';
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { root } from '../architecture/imports.ts';
import { writeFiles } from '../package/project.ts';

let folder: string;
const at = (path: string): string => join(folder, path);
const write = (path: string, text: string): void => writeFiles(folder, [[path, text]]);
const backdate = (path: string): void => utimesSync(at(path), 1_700_000_000, 1_700_000_000);

// A stub of a package whose build is newer than its sources. The entry point exports where it was loaded from.
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'konverge-built-'));
  write('package.json', '{ "type": "module" }');
  write('lib/index.ts', "export const from = 'the sources';");
  for (const path of ['lib/deep/a.ts', 'lib/deep/a.sh', 'roles/a/templates/x.ejs', 'scripts/build/build.ts'])
    write(path, '');
  for (const path of globSync('**', { cwd: folder })) backdate(path);
  write('dist/bundle/index.js', "export { from } from './chunk.js';");
  write('dist/bundle/chunk.js', "export const from = 'the bundle';");
  write('dist/bundle.json', '{}');
  for (const name of ['start', 'freshness', 'compile-cache'])
    write(`dist/${name}.js`, readFileSync(join(root, `dist/${name}.js`), 'utf8'));
});
afterEach(() => rmSync(folder, { recursive: true }));

function findOrigin(cwd = folder): string {
  const script =
    "import { importEntry } from './dist/start.js'; console.log((await importEntry('index.js', 'lib/index.ts')).from);";
  return execFileSync(process.execPath, ['--eval', script], { cwd, encoding: 'utf8' }).trim();
}

it('loads the bundle when it is up to date', () => {
  expect(findOrigin()).toBe('the bundle');
});

it.each([
  ['a file is edited', () => write('lib/deep/a.ts', '// edited')],
  ['a shell file is edited', () => write('lib/deep/a.sh', '# edited')],
  ['a file is added', () => write('roles/a/index.ts', '')],
  ['a file is removed', () => rmSync(at('lib/deep/a.ts'))],
  ['the build is incomplete', () => rmSync(at('dist/bundle.json'))],
  ['the build script is edited', () => write('scripts/build/build.ts', '// edited')],
])('loads the sources when %s', (_, change) => {
  change();
  expect(findOrigin()).toBe('the sources');
});

it('an edited template does not invalidate the bundle', () => {
  write('roles/a/templates/x.ejs', 'edited');
  expect(findOrigin()).toBe('the bundle');
});

it('an installed package uses its bundle regardless of file times', () => {
  const installed = at('node_modules/konverge');
  for (const name of ['package.json', 'dist', 'lib']) cpSync(at(name), join(installed, name), { recursive: true });
  utimesSync(join(installed, 'dist/bundle.json'), 0, 0);
  expect(findOrigin(installed)).toBe('the bundle');
});

it('hooks that are registered between two imports do not see the bundle', () => {
  write('dist/bundle/other.js', "export const from = 'the bundle';");
  const script = `import { registerHooks } from 'node:module';
import { importEntry } from './dist/start.js';
await importEntry('index.js', '');
registerHooks({ load: () => ({ format: 'module', source: "export const from = 'a hook';", shortCircuit: true }) });
console.log((await importEntry('other.js', '')).from, (await import('./lib/index.ts')).from);`;
  expect(execFileSync(process.execPath, ['--eval', script], { cwd: folder, encoding: 'utf8' })).toBe(
    'the bundle a hook\n',
  );
});
