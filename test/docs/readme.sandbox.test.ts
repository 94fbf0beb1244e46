import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { root } from '../architecture/imports.ts';
import { textOf } from './markdown.ts';
import { examplesOf, repository, runIn, typeProblems } from './pages.ts';

const [role = '', importedRoles = ''] = examplesOf(textOf('README.md')).map(({ code }) => code);
const containerHost = examplesOf(textOf('docs/reference/ssh.md')).find(({ code }) => code.includes('groups:'))?.code;

const inventory = `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({ vars: groupVars('group_vars', z.strictObject({})), ${containerHost} });`;

const playbook = importedRoles
  .replace('runc(),', "web({ domain: 'example.com' }), runc(),")
  .replace('\n', "\nimport { web } from '../roles/web/index.ts';\n");

let folder: string;
beforeAll(() => {
  folder = repository(
    new Map([
      ['tsconfig.json', readFileSync(join(root, 'starter/plain/tsconfig.json'), 'utf8')],
      ['hosts.ts', inventory],
      ['group_vars/all.yaml', '{}\n'],
      ['roles/web/index.ts', role],
      ['roles/web/templates/site.conf.ejs', 'server { listen <%= port %>; server_name <%= domain %>; }\n'],
      ['playbooks/site.ts', playbook],
    ]),
  );
});
afterAll(() => rmSync(folder, { recursive: true }));

it("the README's role, imported roles and container host compile and are valid", async () => {
  expect(await typeProblems(folder)).toBe('');
  const args = ['--import', 'tsx', 'playbooks/site.ts', '--validate', '--tags', 'web,containerd'];
  expect(await runIn(folder, process.execPath, args)).toMatchObject({ code: 0 });
});

it("--help lists the project's playbooks before the built-in ones", async () => {
  const { stdout } = await runIn(folder, process.execPath, [join(root, 'dist/program.js'), '--help']);
  expect(stdout).toMatch(/^Playbooks of this project.*\n {2}site\n\nBuilt-in playbooks\n {2}exec /m);
});

it('a syntax error names its place, without a stack trace', async () => {
  const path = join(folder, 'playbooks/broken.ts');
  writeFileSync(path, 'const a = ;\n');
  onTestFinished(() => rmSync(path));
  const { code, stderr } = await runIn(folder, process.execPath, [join(root, 'dist/program.js'), 'broken']);
  expect({ code, stderr }).toEqual({ code: 1, stderr: `${path}:1:10: syntax error: Unexpected ";"\n` });
});

it('an invalid package.json is named, without a stack trace', async () => {
  const path = join(folder, 'playbooks/package.json');
  writeFileSync(path, '{ "type": "module", }');
  onTestFinished(() => rmSync(path));
  const { code, stderr } = await runIn(folder, process.execPath, [join(root, 'dist/program.js'), 'site', '--validate']);
  expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringMatching(/^\S+ is not valid JSON\nfix: .*\n$/) });
});

it('a playbook in a CommonJS package names the fix, without a stack trace', async () => {
  const path = join(folder, 'playbooks/package.json');
  writeFileSync(path, '{}');
  onTestFinished(() => rmSync(path));
  const { code, stderr } = await runIn(folder, process.execPath, [join(root, 'dist/program.js'), 'site', '--validate']);
  expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringMatching(/CommonJS.*\nfix: .*\n.*init DIR.*\n$/) });
});

it('the first run prints no note', async () => {
  const script = join(root, 'docs/examples/first-run/run.sh');
  const { code, stdout, stderr } = await runIn(folder, 'env', ['-u', 'KONVERGE_TYPE_CHECK', script, '--check']);
  expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringContaining('to be made') });
  expect(stdout + stderr).not.toMatch(/note:|ℹ/);
});
