import { execFileSync, spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { roleNames } from '../../scripts/roles.ts';
import { root } from '../architecture/imports.ts';
import { installIn } from '../support/install-package.ts';

const evalArguments = (text: string): readonly string[] => ['--import', 'tsx', '--input-type=module', '--eval', text];

it('each built entry point exports the same names as its source', async () => {
  const names = [
    'konverge',
    'kubernetes',
    'testing',
    'cluster',
    'roles',
    'postgres',
    'mysql',
    'certificates',
    ...roleNames().map((role) => `roles/${role}`),
  ];
  const expected = await Promise.all(
    names.map(async (name): Promise<readonly [string, readonly string[]]> => {
      const module: object = await import(join(root, name.includes('/') ? `${name}/index.ts` : `entries/${name}.ts`));
      return [name, Object.keys(module).toSorted()];
    }),
  );
  const specifiers = names.map((name) => [name, name === 'konverge' ? '' : `/${name}`]);
  const script = `const exported = {};
for (const [name, path] of ${JSON.stringify(specifiers)}) exported[name] = Object.keys(await import('konverge' + path)).toSorted();
console.log(JSON.stringify(exported));`;
  const output = execFileSync(process.execPath, evalArguments(script), { cwd: root, encoding: 'utf8' });
  expect(JSON.parse(output)).toEqual(Object.fromEntries(expected));
});

it('an error cites the source line, not the bundle', () => {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-own-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  installIn(folder);
  const hosts = `import { defineInventory, groupVars } from 'konverge';
import { z } from 'zod';
export const inventory = defineInventory({ vars: groupVars('.', z.strictObject({})), hosts: { h: { address: '10.9.0.1' } }, groups: {} });
`;
  const book = `import { main, play, playbook } from 'konverge';
import { packageRepos } from 'konverge/roles/package-repos';
await main(import.meta, playbook('own', ({ all }) => [play('x', all, [packageRepos({ extra: ['no name'] })])]));
`;
  writeFileSync(join(folder, 'hosts.ts'), hosts);
  writeFileSync(join(folder, 'own.ts'), book);
  const { status, stderr } = spawnSync(process.execPath, ['--import', 'tsx', 'own.ts'], {
    cwd: folder,
    encoding: 'utf8',
  });
  expect(status).toBe(3);
  const line =
    readFileSync(join(root, 'roles/package-repos/index.ts'), 'utf8')
      .split('\n')
      .findIndex((text) => text.includes('pkg([')) + 1;
  expect(stderr).toMatch(
    new RegExp(`'no name' is not a valid package name\\n  from: +\\S*/roles/package-repos/index\\.ts:${line}\\n`),
  );
});

/** Returns the source files of the chunks that a script loads. */
function listEvaluatedFiles(script: string): readonly string[] {
  const withInspector = `import { readFileSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
${script};
const session = new Session();
session.connect();
session.on('Debugger.scriptParsed', ({ params: { url } }) => {
  if (!url.includes('/dist/bundle/')) return;
  for (const source of JSON.parse(readFileSync(new URL(url + '.map'))).sources) console.log(source.replace('../../', ''));
});
await session.post('Debugger.enable');`;
  return execFileSync(process.execPath, evalArguments(withInspector), { cwd: root, encoding: 'utf8' }).split('\n');
}

it('tsx does not rewrite the bundle', () => {
  // tsx appends a `then` to each `import()` of a module that it loads.
  const script = "console.log(String((await import('konverge')).showFacts))";
  const output = execFileSync(process.execPath, evalArguments(script), { cwd: root, encoding: 'utf8' });
  expect(output).toMatch(/import\(\s*"[^"]+"\s*\)(?!\.then)/);
});

it("importing only 'konverge' evaluates no role, no application and no feature of a cluster", () => {
  const files = listEvaluatedFiles("await import('konverge')");
  expect(files).toContain('lib/cli/main.ts');
  expect(files.filter((file) => /^(roles|applications|cluster\/features)\//.test(file))).toEqual([]);
});

it('loading a second copy fails, because it could not redact the secrets of the first', () => {
  const { status, stderr } = spawnSync(
    process.execPath,
    evalArguments("await import('konverge'); await import('./lib/index.ts');"),
    { cwd: root, encoding: 'utf8' },
  );
  expect(status).toBe(1);
  expect(stderr).toMatch(/konverge is loaded twice, from \S+ and from \S+/);
});

it.each([
  ['20.20.2', 3],
  ['26.9.0', 3],
  ['26.15.0', 0],
  ['26.100.0', 0],
  ['27.0.0', 0],
])('with the stub version %s of Node, the import exits with %i', (version, code) => {
  const script = `Object.defineProperty(process.versions, 'node', { value: '${version}' }); await import('konverge');`;
  const { status, stderr } = spawnSync(process.execPath, evalArguments(script), { cwd: root, encoding: 'utf8' });
  const required = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).engines.node.replace('>=', '');
  const refusal = `konverge needs Node ${required} or later, but this is ${version}\nfix: update Node\n`;
  expect({ status, stderr }).toEqual({ status: code, stderr: code === 0 ? '' : refusal });
});

it('the bundle ships with the licences of its packages', () => {
  expect(readFileSync(join(root, 'dist/LICENSES'), 'utf8')).toMatch(/^zod \d+\.\d+\.\d+\n\nMIT License/m);
});

// One other character doubles the size of the text in memory, and makes every start decode it. esbuild escapes such
// characters, except in regular expressions and tagged templates.
it('the bundle is ASCII', () => {
  const lines = globSync(join(root, 'dist/bundle/*.js')).flatMap((file) => readFileSync(file, 'utf8').split('\n'));
  expect(lines.length).toBeGreaterThan(1000);
  expect(lines.filter((line) => /\P{ASCII}/u.test(line))).toEqual([]);
});
