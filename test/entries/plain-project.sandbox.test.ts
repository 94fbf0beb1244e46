import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { root } from '../architecture/imports.ts';
import { repository, runIn } from '../docs/pages.ts';

const inventory = `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.strictObject({})),
  hosts: { web1: { address: '127.0.0.1', local: true, become: { method: 'none' } } },
  groups: { web: ['web1'] },
});`;

let folder: string;
beforeAll(() => {
  const files = {
    'hosts.ts': inventory,
    'group_vars/all.yaml': '{}',
    'playbooks/deploy.ts': '',
    'role.ts': 'export const a = 1;',
  };
  folder = repository(new Map(Object.entries(files)));
});
afterAll(() => rmSync(folder, { recursive: true }));

const konverge = (...args: string[]) => runIn(folder, process.execPath, [join(root, 'dist/program.js'), ...args]);

test('--help describes what the project can use, and only names the rest', async () => {
  const { stdout } = await konverge('--help');
  const [before, after] = stdout.split('for a Kubernetes cluster');
  expect(before.match(/(?<=^ {2})[\w-]+/gm)).toEqual(['deploy', 'exec', 'facts', 'init', 'scaffold-role', 'secrets']);
  expect(after).toMatch(/^ {2}adopt, backup, [^]* patch,[^]* verify$/m);
});

test("--help describes every playbook in a cluster's project", async () => {
  const { stdout } = await runIn(join(root, 'starter/cluster'), process.execPath, [
    join(root, 'dist/program.js'),
    '--help',
  ]);
  expect(stdout).toMatch(/^Built-in playbooks\n {2}adopt +Take over/m);
});

test.each([
  ['patch --validate', 'pkgUpgrade()'],
  ['cis', '--help lists'],
  ['lock --check', '--help lists'],
  ['bundle out --for debian12/amd64', '--help lists'],
])('%s says that it needs a cluster', async (args, fix) => {
  const { code, stderr } = await konverge(...args.split(' '));
  expect({ code, stderr }).toEqual({ code: 3, stderr: expect.stringContaining('is for a Kubernetes cluster') });
  expect(stderr).toContain(fix);
});

test.each([
  ['rabbitmqUser', 'konverge', /^playbooks\/deploy\.ts:3: 'konverge' has no export 'rabbitmqUser'\nfix: see .*api\.md/],
  ['postgresUser', 'konverge', /fix: import it from 'konverge\/postgres'/],
  ['servise', 'konverge', /fix: did you mean 'service'\?/],
  ['chrony', 'konverge', /fix: import it from 'konverge\/roles'/],
  ['chrony', 'konverge/role', /no module 'konverge\/role'\nfix: did you mean 'konverge\/roles'\?/],
  ['b', '../role.ts', /'\.\.\/role\.ts' has no export 'b'\nfix: export it there/],
  ['a', './role.ts', /the imported file playbooks\/role\.ts does not exist/],
  ['a', 'roles/web', /the package 'roles' is not installed/],
])('import { %s } from %j gives a fix and no stack trace', async (name, module, expected) => {
  writeFileSync(
    join(folder, 'playbooks/deploy.ts'),
    `// Deploys.\n\nimport { ${name} } from '${module}';\nconsole.log(${name});\n`,
  );
  const { code, stderr } = await konverge('deploy');
  expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringMatching(expected) });
  expect(stderr).toMatch(/^.*\nfix: .*\n$/);
});

test('a wrong import in hosts.ts gives the same fix', async () => {
  writeFileSync(join(folder, 'hosts.ts'), "import { clusterVars } from 'konverge';\nconsole.log(clusterVars);\n");
  onTestFinished(() => writeFileSync(join(folder, 'hosts.ts'), inventory));
  const { code, stderr } = await konverge('site', '--list-hosts');
  expect({ code, stderr }).toEqual({ code: 3, stderr: expect.stringContaining("import it from 'konverge/cluster'") });
});

test('konverge compiles an inventory with an enum, and plain node says how to start it', async () => {
  const site = `import { main, play, playbook, tasks } from 'konverge';
await main(import.meta, playbook('deploy', ({ all }) => [play('Test', all, [tasks('nothing', async () => {})])]));`;
  writeFileSync(join(folder, 'playbooks/deploy.ts'), site);
  writeFileSync(join(folder, 'hosts.ts'), `${inventory}\nexport enum Stage { Test }`);
  onTestFinished(() => writeFileSync(join(folder, 'hosts.ts'), inventory));

  expect(await konverge('deploy', '--list-hosts')).toMatchObject({ code: 0, stdout: 'web1\n' });
  const { code, stderr } = await runIn(folder, process.execPath, ['playbooks/deploy.ts', '--list-hosts']);
  expect({ code, stderr }).toEqual({
    code: 3,
    stderr: expect.stringContaining('start the playbook with npx konverge'),
  });
});
