import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { expect, test, vi } from 'vitest';
import { createInitCommand } from '../../../commands/init/command.ts';
import { root } from '../../architecture/imports.ts';
import { runIn, typeProblems } from '../../docs/pages.ts';
import { ansibleEnvironment, runAnsible } from '../../support/ansible.ts';
import { createRepository, encryptVault } from '../../support/ansible-repository.ts';
import { runInProcess } from '../../support/in-process.ts';
import { installIn } from '../../support/install-package.ts';

const init = (folder: string, ...args: readonly string[]) =>
  runInProcess(createInitCommand({}), { folder, file: 'init.ts', args: ['--plain', ...args] });

test('both tools work in a repository after init --plain', async () => {
  const files = {
    'ansible.cfg': '[defaults]\ninventory = ./env/prod\nvault_password_file = password\n',
    password: 'sesame',
    '.gitignore': 'password\n',
    'env/prod/hosts': '[web.eu]\nWEB_01 ansible_connection=local ansible_host=127.0.0.1\n',
    'group_vars/all.yml': encryptVault('name_of_host: "{{ ansible_fqdn }}"'),
    'playbooks/site.yml': '- { hosts: all, gather_facts: false, roles: [greet] }\n',
    'playbooks/roles/greet/tasks/main.yml': '- debug: { msg: hello }\n',
  };
  const cwd = createRepository(files);
  for (const [name, value] of Object.entries(ansibleEnvironment('2.17.6'))) vi.stubEnv(name, value);
  const before = await runAnsible('ansible-inventory', ['--list'], { cwd });
  expect(await init(cwd)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('Add to .gitignore: node_modules .konverge/'),
  });
  expect((await init(cwd)).stdout).not.toMatch(/written|updated/);
  for (const [name, text] of Object.entries(files)) expect(readFileSync(join(cwd, name), 'utf8')).toBe(text);
  expect(await runAnsible('ansible-inventory', ['--list'], { cwd })).toBe(before);
  expect(readFileSync(join(cwd, 'hosts.ts'), 'utf8')).toContain("ansibleVersion: '2.17'");
  installIn(cwd);
  expect(await typeProblems(cwd)).toBe('');
  const result = await runIn(cwd, process.execPath, [
    join(root, 'dist/program.js'),
    'site',
    '--check',
    '--limit',
    'web.eu',
  ]);
  expect(result).toMatchObject({ code: 0, stdout: expect.stringContaining('WEB_01 · site.yml: hello') });
});

test.each([
  ["fromAnsible('inventory.ini',", { 'inventory.ini': 'a' }, []],
  [
    "fromAnsible('inventories/prod/hosts.ini',",
    { 'inventories/prod/hosts.ini': 'a', 'inventories/prod/group_vars/all': '' },
    [],
  ],
  ["fromAnsible(['a', 'b'],", { 'ansible.cfg': '[defaults]\ninventory=a, b', a: 'a', b: '#!/bin/sh\nexit 1' }, []],
  ["fromAnsible('staging',", { production: 'a', staging: 'b' }, ['-i', 'staging']],
  ["groupVars('playbooks/group_vars',", { hosts: 'a', 'playbooks/group_vars/all': '' }, []],
  ["groupVars('playbooks/group_vars',", { hosts: 'a', 'playbooks/roles/r/tasks/main.yml': '' }, []],
  ["web: 'web'", { 'ansible.cfg': '[defaults]\ninventory = envs', 'envs/hosts.ini': '[web]\na' }, []],
  ["groupVars('plays/group_vars',", { hosts: 'a', 'plays/web.yml': '- hosts: a', 'group_vars/all': '' }, []],
  ["groupVars('group_vars',", { hosts: 'a', 'site.yml': '- hosts: a', 'playbooks/group_vars/all': '' }, []],
  ["'a.b': 'a.b',\n    '1st': '1st',", { hosts: '[a.b]\nh\n[1st]\nh' }, []],
])('writes %s', async (code, files, args) => {
  // Without Ansible, the project follows the reference version.
  vi.stubEnv('PATH', '/nonexistent');
  const folder = createRepository(files);
  await init(folder, ...args);
  expect(readFileSync(join(folder, 'hosts.ts'), 'utf8')).toContain(code);
});

const play = '- name: Web\n  hosts: a\n';

test.each<[string, Record<string, string>]>([
  ['site.yml', { 'site.yml': '- import_playbook: web.yml', 'web.yml': play, 'playbook.yml': play }],
  ['playbooks/main.yaml', { 'playbooks/main.yaml': play, 'reset.yml': play }],
  ['ansible/site.yml', { 'ansible/site.yml': play, 'bootstrap.yml': play }],
  ['ops/linux/site.yml', { 'ops/linux/site.yml': play, 'ops/reset.yml': play, 'roles/r/tests/site.yml': play }],
  ['all.yml', { 'all.yml': '- import_playbook: parts/web.yml', 'parts/web.yml': play }],
  ["it's $&.yml", { "it's $&.yml": play, 'requirements.yml': '- src: a', 'main.yml': 'hosts: a', 'bad.yml': '- [' }],
])('writes a step for the playbook %s', async (path, files) => {
  const folder = createRepository({ hosts: 'a', ...files });
  expect((await init(folder)).stdout).toContain(`Ansible playbook: ${path}`);
  expect(readFileSync(join(folder, 'playbooks/site.ts'), 'utf8')).toContain(`[ansiblePlaybook(${inspect(path)},`);
});

test('takes the playbook and its vars from --playbook, and notes a group with the name of a host', async () => {
  const folder = createRepository({ hosts: '[a]\na\nb', 'site.yml': play, 'ops/web.yml': play });
  expect((await init(folder, '--playbook', 'ops/web.yml')).stdout).toContain('omits the group a');
  expect(readFileSync(join(folder, 'playbooks/site.ts'), 'utf8')).toContain("ansiblePlaybook('ops/web.yml'");
  expect(readFileSync(join(folder, 'hosts.ts'), 'utf8')).toMatch(
    /playbook: 'ops\/web.yml',[^]*groupVars\('ops\/group_vars'/,
  );
});

test.each<Record<string, string>>([{ hosts: '127.0.0.1 localhost\n' }, { hosts: '' }, { production: 'image\0' }])(
  'creates a project with hosts of its own beside %j, which is no inventory',
  async (files) => {
    const folder = createRepository(files);
    expect([(await init(folder)).code, (await init(folder)).code]).toEqual([0, 0]);
    expect(readFileSync(join(folder, 'hosts.ts'), 'utf8')).toBe(
      readFileSync(join(root, 'starter/plain/hosts.ts'), 'utf8'),
    );
  },
);

test.each<[RegExp, Record<string, string>, ...string[]]>([
  [/several inventories: production, staging\n.*--inventory production/, { production: 'a', staging: 'b' }],
  [/inventory\/prod, inventory\/test/, { 'inventory/prod/hosts': 'a', 'inventory/test/hosts': 'b' }],
  [/it may be envs\/eu\/hosts, lab.ini\n.*--inventory/, { 'deploy.yml': play, 'envs/eu/hosts': 'a', 'lab.ini': 'b' }],
  [/no inventory/, { 'group_vars/web.json': '{}' }],
  [/no inventory/, { 'roles/base/tasks/main.yml': '' }],
  [/several playbooks: db.yml, web.yml\n.*--playbook db.yml/, { hosts: 'a', 'db.yml': play, 'web.yml': play }],
  [/several playbooks: a\/site.yml, b\/site.yml/, { hosts: 'a', 'a/site.yml': play, 'b/site.yml': play }],
  [/several playbooks: deploy.yml, old\/site.yml/, { hosts: 'a', 'deploy.yml': play, 'old/site.yml': play }],
  [/vars.yml is not a file with a list of plays/, { hosts: 'a', 'vars.yml': 'hosts: a' }, '--playbook=vars.yml'],
  [/would read the new files/, { hosts: 'a' }, '--inventory=.'],
  [/would read the new files/, { 'ansible.cfg': '[defaults]\ninventory = .', hosts: 'a' }, '--inventory=hosts'],
  [/missing/, { 'ansible.cfg': '[defaults]\ninventory = missing' }],
  [/ansible.cfg:1/, { 'ansible.cfg': 'not a setting' }],
  [/hosts:1/, { hosts: '[a:b:c]', 'site.yml': play }],
  [/hosts:1/, { hosts: '[a:b:c]' }, '--inventory=hosts'],
])('writes nothing, and says %s', async (message, files, ...args) => {
  const folder = createRepository(files);
  const before = readdirSync(folder, { recursive: true });
  expect(await init(folder, ...args)).toMatchObject({ code: 3, stderr: expect.stringMatching(message) });
  expect(readdirSync(folder, { recursive: true })).toEqual(before);
});
