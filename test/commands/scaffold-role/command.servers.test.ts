/* evidence
needs: no lab
covers: [commands/scaffold-role, playbooks/scaffold-role.ts]
proves:
  The scaffold of a ported role: no hosts
*/

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { createInitCommand } from '../../../commands/init/command.ts';
import { scaffoldCommand } from '../../../commands/scaffold-role/command.ts';
import { root } from '../../architecture/imports.ts';
import { runIn, typeProblems } from '../../docs/pages.ts';
import { ansibleEnvironment, ansibleVersions } from '../../support/ansible.ts';
import { createRepository, encryptVault, vaultFiles } from '../../support/ansible-repository.ts';
import { runInProcess } from '../../support/in-process.ts';
import { installIn } from '../../support/install-package.ts';

const files = {
  ...vaultFiles,
  inventory: '[web]\nw1 ansible_host=127.0.0.1\nw2 ansible_host=127.0.0.2\n',
  'site.yml': `
- name: Web
  hosts: web
  tags: site
  serial: [1, 50%]
  roles: [base, { role: acme.web_app, tags: [config], when: enabled, app_mode: fast }]
- hosts: "web:!w1"
  tasks: [debug: {}, { import_role: { name: git }, tags: late }]`,
  'roles/base/tasks/main.yml': '- debug: {}',
  'roles/git/tasks/main.yml': '- name: clone\n  debug: {}',
  'roles/git/defaults/main.yml': encryptVault('git_token: private-token'),
  'roles/acme.web_app/meta/main.yml': 'dependencies: [base]',
  'roles/acme.web_app/vars/main.yml': 'app_fixed: 1',
  'roles/acme.web_app/defaults/main.yml': `
app_port: 8080
app_on: yes
app_names: [a, b]
app_limits: { files: 1 }
app_none:
app_log: "{{ app_dir }}/log"
app_key: !vault |\n  ${encryptVault('private-key').replaceAll('\n', '\n  ')}`,
  'roles/acme.web_app/templates/app.j2':
    "{{ app_port | odd_filter }} {{ db.host }} {{ db['auth'].user }} {% for k, v in env.items() %}{{ v.x }}{% endfor %} {{ app_fixed }} {{ lookup('env', 'X') }} {{ ansible_fqdn }}",
  'roles/acme.web_app/files/broken.j2': '{% if %}',
  'roles/acme.web_app/tasks/main.yml': '- name: first\n  ping:\n- import_tasks: more.yml\n  tags: more',
  'roles/acme.web_app/tasks/more.yml': '- name: second */\n  ping:',
  'roles/acme.web_app/tasks/Debian.yml': '- name: third\n  ping:',
  'roles/acme.web_app/handlers/main.yml': '- name: restart\n  ping:',
};

async function createProject(version: string | undefined) {
  const folder = createRepository(files);
  for (const [name, value] of Object.entries(ansibleEnvironment(version))) vi.stubEnv(name, value);
  installIn(folder);
  await runInProcess(createInitCommand({}), { folder, file: 'init.ts', args: ['--plain'] });
  return {
    folder,
    read: (path: string) => readFileSync(join(folder, path), 'utf8'),
    scaffold: (...args: readonly string[]) => runInProcess(scaffoldCommand, { folder, file: 'scaffold.ts', args }),
  };
}

test.each(ansibleVersions)('writes ports that compile and refuse to run, with ansible-core %s', async (version) => {
  const { folder, read, scaffold } = await createProject(version);
  expect(await scaffold('acme.web_app')).toMatchObject({ code: 0, stderr: '' });
  expect(await scaffold('git')).toMatchObject({ code: 0, stderr: '' });
  const written = ['roles/acme.web_app/index.ts', 'roles/git/index.ts', 'playbooks/site.ts'].map(read).join('\n');
  expect(written).not.toContain('private-');
  await expect(written).toMatchFileSnapshot('__snapshots__/scaffold.txt');
  // Both versions write the same files.
  if (version !== ansibleVersions[0]) return;
  expect(await typeProblems(folder)).toBe('');
  const { code, stdout, stderr } = await runIn(folder, process.execPath, [join(root, 'dist/program.js'), 'site']);
  expect([code, stdout + stderr]).toEqual([
    3,
    expect.stringMatching(/acme.web_app is not finished[^]*git is not finished/),
  ]);
});

test('keeps an existing port and files of an unknown form, and refuses an unknown role', async () => {
  const { folder, read, scaffold } = await createProject(undefined);
  const site = read('playbooks/site.ts').replace('{ without: [] }', 'options');
  writeFileSync(join(folder, 'playbooks/site.ts'), site);
  const hosts = read('hosts.ts');
  expect((await scaffold('base')).stdout).toMatch(/add 'base' to `without`.*\n.*play\('Web: base', group\('web'\)/);
  expect([read('playbooks/site.ts'), read('hosts.ts')]).toEqual([site, hosts]);
  expect(await scaffold('base')).toMatchObject({ code: 3, stderr: expect.stringContaining('index.ts exists') });
  expect(await scaffold('bsae')).toMatchObject({ code: 3, stderr: expect.stringContaining("'bsae' was not found") });
  expect(await scaffold('git', '--into=none.ts')).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('no step'),
  });
  expect(existsSync(join(folder, 'roles/git/index.ts'))).toBe(false);
});
