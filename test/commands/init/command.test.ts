import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { createInitCommand } from '../../../commands/init/command.ts';
import { resolveDependencySpec } from '../../../lib/cli/project-manifest.ts';
import { root } from '../../architecture/imports.ts';
import { type CommandOutput, runInProcess } from '../../support/in-process.ts';

const ownInventory = "import { defineInventory } from 'konverge';";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'konverge-init-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const init = (...args: readonly string[]): Promise<CommandOutput> =>
  runInProcess(createInitCommand({}), { folder, file: 'init.ts', args });
const read = (path: string): string => readFileSync(join(folder, path), 'utf8');

test('init creates a complete project in a new directory', async () => {
  const { code, stdout } = await init('Our Cluster');
  expect(code).toBe(0);
  expect(stdout).toContain('written  Our Cluster/hosts.ts');
  expect(stdout).toContain("  cd 'Our Cluster'\n  npm install\n  npx konverge site --validate");
  expect(JSON.parse(read('Our Cluster/package.json'))).toMatchObject({
    name: 'our-cluster',
    type: 'module',
    konverge: { id: expect.stringMatching(/^[a-z\d-]+-[\da-f]{8}$/) },
    dependencies: { konverge: `file:${relative(join(folder, 'Our Cluster'), root)}` },
    devDependencies: { typescript: expect.any(String), '@types/node': expect.any(String) },
  });
  expect(read('Our Cluster/.gitignore')).toMatch(/^node_modules$[^]*^\/backups\/$/m);
});

test('init --plain creates a project without Kubernetes', async () => {
  const { code, stdout } = await init('.', '--plain');
  expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringContaining('roles/base/templates/motd.ejs') });
  expect(read('hosts.ts') + read('playbooks/site.ts') + read('.gitignore')).not.toMatch(/cluster|kube/i);
});

test('init keeps existing files', async () => {
  writeFileSync(join(folder, 'hosts.ts'), ownInventory);
  expect((await init('.')).stdout).toContain('kept     hosts.ts');
  expect(read('hosts.ts')).toBe(ownInventory);
  expect((await init('.')).stdout).not.toContain('written');
});

test('an existing package.json gets the missing entries and keeps its values, order and indentation', async () => {
  const existing = { version: '1.0.0', name: 'x', devDependencies: { typescript: '5', konverge: 'file:k.tgz' } };
  writeFileSync(join(folder, 'package.json'), JSON.stringify(existing, undefined, '\t'));
  expect((await init('.')).stdout).toContain(
    'updated  package.json: added "type": "module", konverge.id, @types/node, tsx\n',
  );
  expect(JSON.parse(read('package.json'))).toEqual({
    ...existing,
    type: 'module',
    konverge: { id: expect.stringMatching(/^[a-z\d-]+-[\da-f]{8}$/) },
    devDependencies: {
      ...existing.devDependencies,
      tsx: expect.any(String),
      '@types/node': expect.stringMatching(/^\^\d/),
    },
  });
  expect(read('package.json')).toMatch(/^\{\n\t"version": "1.0.0",\n\t"name"/);
  expect((await init('.')).stdout).toContain('kept     package.json\n');
});

test('a project that already has an inventory keeps its default id', async () => {
  writeFileSync(join(folder, 'hosts.ts'), ownInventory);
  await init('.');
  expect(JSON.parse(read('package.json'))).not.toHaveProperty('konverge');
});

test('init makes the empty project of npm init an ES module', async () => {
  writeFileSync(join(folder, 'package.json'), '{ "main": "index.js", "type": "commonjs" }');
  mkdirSync(join(folder, 'node_modules'));
  writeFileSync(join(folder, 'node_modules/library.js'), '');
  expect((await init('.')).stdout).not.toContain('npm pkg set');
  expect(JSON.parse(read('package.json'))).toMatchObject({ type: 'module' });
});

function write(files: Record<string, string>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
}

test.each([{ 'package.json': '{}' }, { 'package.json': '{ "type": "commonjs" }' }, {}])(
  'a CommonJS application with %j keeps running, and the project goes into a subfolder',
  async (manifest) => {
    write({ ...manifest, 'src/server.js': "console.log(require('node:path').sep)" });
    const before = readdirSync(folder);
    expect(await init('.', '--plain')).toMatchObject({ code: 3, stderr: expect.stringMatching(/server\.js[^]*infra/) });
    expect(readdirSync(folder)).toEqual(before);
    expect(await init('infra', '--plain')).toMatchObject({ code: 0 });
    expect(execFileSync(process.execPath, [join(folder, 'src/server.js')], { encoding: 'utf8' })).toBe('/\n');
  },
);

test('scripts of another package, or for hosts, do not count as CommonJS code', async () => {
  write({ 'app/package.json': '{}', 'app/server.js': '', 'roles/web/files/site.js': '' });
  expect(await init('.')).toMatchObject({ code: 0 });
});

test('a member of a pnpm workspace keeps its compiler, tsconfig.json and line endings', async () => {
  write({
    'package.json': '{ "devDependencies": { "typescript": "~5.9.0" } }',
    'pnpm-workspace.yaml': 'packages: [app]',
    'tsconfig.json': '{}',
    'app/package.json': '{ "type": "module" }',
    'app/.gitignore': 'node_modules/\n',
    'app/server.ts': '',
  });
  const { stdout } = await init('app');
  expect(JSON.parse(read('app/package.json')).devDependencies).toMatchObject({ typescript: '~5.9.0' });
  expect(readdirSync(join(folder, 'app')).filter((name) => /tsconfig|gitattributes/.test(name))).toEqual([]);
  expect(stdout).toContain('Add to .gitignore: .konverge/ /backups/ /kubeconfig');
  expect(stdout).toContain('  app/hosts.ts app/register.ts app/playbooks app/roles\n');
  expect(stdout).toContain('  pnpm install');
});

test('a clone of konverge is not made to depend on itself', async () => {
  writeFileSync(join(folder, 'package.json'), '{ "name": "konverge", "type": "module" }');
  await init('.');
  expect(read('package.json')).toBe('{ "name": "konverge", "type": "module" }');
});

test.each(['{ "name": ', '[]', '{ "dependencies": 1 }'])(
  'the package.json %s is refused before any write',
  async (text) => {
    writeFileSync(join(folder, 'package.json'), text);
    expect(await init('.')).toMatchObject({ code: 3, stderr: expect.stringContaining('is not a valid package.json') });
    expect(readdirSync(folder)).toEqual(['package.json']);
    expect(read('package.json')).toBe(text);
  },
);

test.each([
  ['file:packs/k.tgz', 'file:../first/packs/k.tgz'],
  ['../k.tgz', 'file:../k.tgz'],
  ['file:~/k.tgz', 'file:~/k.tgz'],
  ['git+ssh://git@git.example/konverge.git#v1', 'git+ssh://git@git.example/konverge.git#v1'],
  ['^0.2.0', '^0.2.0'],
  [undefined, 'file:../first/node_modules/.pnpm/k/node_modules/konverge'],
])('a package that was installed as %s is recorded as %s', (konverge, recorded) => {
  mkdirSync(join(folder, 'first'));
  writeFileSync(join(folder, 'first/package.json'), JSON.stringify({ dependencies: { konverge } }));
  const installed = join(folder, 'first/node_modules/.pnpm/k/node_modules/konverge');
  expect(resolveDependencySpec(installed, join(folder, 'second'))).toBe(recorded);
});

test.each([[[]], [['a', 'b']], [['--force', '.']]])('%j is refused', async (args) => {
  expect(await init(...args)).toMatchObject({ code: 3, stdout: '' });
});
