/* evidence
needs: no lab
covers: [commands/scaffold-role, playbooks/scaffold-role.ts]
proves:
  The scaffold of a ported role: no hosts
*/

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { createInitCommand } from '../../../commands/init/command.ts';
import { scaffoldCommand } from '../../../commands/scaffold-role/command.ts';
import { root } from '../../architecture/imports.ts';
import { runIn, typeProblems } from '../../docs/pages.ts';
import { ansibleEnvironment, ansibleVersions, runAnsible } from '../../support/ansible.ts';
import { createRepository, encryptVault, vaultFiles } from '../../support/ansible-repository.ts';
import { runInProcess } from '../../support/in-process.ts';
import { checkoutWithDeclarations, installIn } from '../../support/install-package.ts';

const files = {
  ...vaultFiles,
  inventory: '[web]\nw1 ansible_host=127.0.0.1\nw2 ansible_host=127.0.0.2\n',
  'site.yml': `
- name: Web
  hosts: web
  tags: site
  serial: [1, 50%]
  become: true
  become_user: app
  environment: { TOKEN: private-text }
  any_errors_fatal: true
  max_fail_percentage: 20
  order: sorted
  roles: [base, { role: acme.web_app, tags: [config], when: enabled, app_mode: fast, run_once: true, delegate_to: w1, become: false }]
- hosts: "web:!w1"
  vars: { app_on: false }
  tasks: [set_fact: { env: {} }, { block: [{ import_role: { name: git }, tags: late }], ignore_errors: true }]`,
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
  'roles/acme.web_app/tasks/Debian.yml': '- name: third\n  ansible.builtin.lineinfile:',
  'roles/acme.web_app/handlers/main.yml': '- name: restart\n  ping:',
};

async function createProject(version: string | undefined, contents: Record<string, string> = files) {
  const folder = createRepository(contents);
  for (const [name, value] of Object.entries(ansibleEnvironment(version))) vi.stubEnv(name, value);
  installIn(folder, checkoutWithDeclarations);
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
  expect((await scaffold('base')).stdout).toMatch(
    /add 'base' to `without`.*\n(?:.*TODO.*\n)*.*play\('Web: base', group\('web'\)/,
  );
  expect([read('playbooks/site.ts'), read('hosts.ts')]).toEqual([site, hosts]);
  expect(await scaffold('base')).toMatchObject({ code: 3, stderr: expect.stringContaining('index.ts exists') });
  expect(await scaffold('bsae')).toMatchObject({ code: 3, stderr: expect.stringContaining("'bsae' was not found") });
  expect(await scaffold('git', '--into=none.ts')).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('no step'),
  });
  expect(existsSync(join(folder, 'roles/git/index.ts'))).toBe(false);
});

test('gives each port the vars that Ansible gives its role, and runs lookups only where they are needed', async () => {
  const version = `${ansibleVersions.at(-1)}`;
  const names = { api: ['listen_port', 'url', 'tls', 'users', 'ports', 'token'], cache: ['listen_port', 'url'] };
  const print = (role: keyof typeof names) =>
    `- debug: { msg: "VARS {{ inventory_hostname }} ${role} {{ [${names[role].join(', ')}] | to_json | b64encode }}" }`;
  const { folder, read, scaffold } = await createProject(version, {
    inventory:
      '[web]\nw1 ansible_host=127.0.0.1\nw2 ansible_host=127.0.0.2 listen_port=81\n[db]\nd1 ansible_host=127.0.0.3',
    'site.yml': '- { hosts: web, gather_facts: false, roles: [base, api, cache] }',
    'group_vars/all.yml': `url: "https://{{ domain }}:{{ listen_port | default(1) }}"
token: "{{ lookup('password', 'tokens/' ~ inventory_hostname) }}"`,
    'group_vars/web.yml': '{ domain: shop.test, users: [{ name: a }], ports: [22] }',
    'tokens/.keep': '',
    'roles/base/defaults/main.yml': 'tls: true',
    'roles/api/defaults/main.yml': "{ listen_port: 8080, users: false, ports: ['22'] }",
    'roles/api/tasks/main.yml': print('api'),
    'roles/cache/defaults/main.yml': 'listen_port: 6379',
    'roles/cache/tasks/main.yml': print('cache'),
  });
  for (const [role, own] of Object.entries(names)) {
    expect(await scaffold(role)).toMatchObject({ code: 0, stderr: '' });
    const log = `console.log('VARS', host.name, '${role}', btoa(JSON.stringify([vars.${own.join(', vars.')}])))`;
    const path = `roles/${role}/index.ts`;
    writeFileSync(
      join(folder, path),
      read(path).replace(/refuse: [^]*?\n {2}\],/, `refuse: (vars, host) => (${log}, []),`),
    );
  }
  const site = (...args: string[]) => runIn(folder, process.execPath, [join(root, 'dist/program.js'), 'site', ...args]);
  const listTokens = () => readdirSync(join(folder, 'tokens')).filter((name) => name !== '.keep');
  expect([(await site('--list-hosts')).code, listTokens()]).toEqual([0, []]);
  expect([(await site('--show-vars=w1')).code, listTokens()]).toEqual([0, ['w1']]);
  vi.stubEnv('KONVERGE_TYPE_CHECK', '0');
  const validated = await site('--validate');
  expect(validated.stderr).not.toContain('note:');
  expect([validated.code, listTokens()]).toEqual([0, ['w1', 'w2']]);
  const parse = (output: string) =>
    Object.fromEntries(
      [...output.matchAll(/VARS (\w+ \w+) ([\w+/=]+)/g)].map(([, key, json = '']) => [key, JSON.parse(atob(json))]),
    );
  const original = parse(
    await runAnsible('ansible-playbook', ['-i', 'inventory', 'site.yml'], { cwd: folder, version }),
  );
  expect(original['w1 cache']).toEqual([6379, 'https://shop.test:6379']);
  expect(parse(validated.stdout)).toEqual(original);
});
