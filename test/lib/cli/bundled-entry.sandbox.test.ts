import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { expect, test } from 'vitest';
import { installIn } from '../../support/install-package.ts';
import { tempDir } from '../../support/resource-harness.ts';

const projectFiles = (marker: string) => ({
  'package.json': '{ "type": "module" }',
  'group_vars/all.yaml': '{}',
  'hosts.ts': `import { defineInventory, groupVars, z } from 'konverge';
const hosts = { here: { address: '127.0.0.1', local: true, become: { method: 'none' } } };
export const inventory = defineInventory({ hosts, groups: {}, vars: groupVars('group_vars', z.strictObject({})) });`,
  'playbooks/site.ts': `import { file, main, play, playbook, tasks } from 'konverge';
const mark = tasks('mark', ({ ensure }) => ensure(file(${JSON.stringify(marker)}, { content: '' })));
export const site = playbook('site', ({ all }) => [play('Mark', all, [mark])]);
await main(import.meta, site);`,
  'playbooks/other.ts': `import { main } from 'konverge';
import { site } from './site.ts';
await main(import.meta, { ...site, name: 'other' });`,
  'check.ts': `import { run } from 'konverge';
import { site } from './playbooks/site.ts';
console.log('changes:', (await run(site, { inventory: 'hosts.ts', check: true })).changes.length);`,
});

test.each([
  { entry: 'check.ts', minify: false, args: [], status: 0, output: /^changes: 1\n$/ },
  { entry: 'check.ts', minify: true, args: [], status: 0, output: /^changes: 1\nnote: main has run nothing/ },
  { entry: 'playbooks/other.ts', minify: false, args: [], status: 3, output: /main has run nothing/ },
  { entry: 'playbooks/site.ts', minify: true, args: ['--check'], status: 0, output: /would change/ },
])('a bundle of $entry (minified: $minify) runs only what its entry asks for', async (given) => {
  const folder = await tempDir();
  const [marker, outfile] = [join(folder, 'marker'), join(folder, 'dist/app.js')];
  installIn(folder);
  for (const name of ['playbooks', 'group_vars']) mkdirSync(join(folder, name));
  for (const [name, text] of Object.entries(projectFiles(marker))) writeFileSync(join(folder, name), text);
  const options = { bundle: true, packages: 'external', format: 'esm', platform: 'node' } as const;
  await build({ ...options, absWorkingDir: folder, entryPoints: [given.entry], minify: given.minify, outfile });
  const args = ['--import', import.meta.resolve('tsx'), outfile, ...given.args];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
  expect(stdout + stderr).toMatch(given.output);
  expect([status, existsSync(marker)]).toEqual([given.status, false]);
});

test('the code after a main that has run nothing sees the exit code 3', async () => {
  const folder = await tempDir();
  installIn(folder);
  mkdirSync(join(folder, 'dist'));
  const program = `import { main, playbook } from 'konverge';
const web = playbook('web', () => []);
await main(import.meta, web);
console.log(web.name, process.exitCode);`;
  writeFileSync(join(folder, 'dist/app.mjs'), program);
  const args = ['--import', import.meta.resolve('tsx'), 'dist/app.mjs'];
  expect(spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' })).toMatchObject({
    status: 3,
    stdout: 'web 3\n',
  });
});
