import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { revealAll } from '../../../lib/core/objects.ts';
import { resetProcessRun } from '../../../lib/core/run.ts';
import { redact } from '../../../lib/core/secret.ts';
import { onProjectNote } from '../../../lib/core/warning.ts';
import { secretString } from '../../../lib/inventory/secret-schema.ts';
import { createRepository, encryptVault, vaultFiles } from '../../support/ansible-repository.ts';
import { listFaults, loadProject } from './project.ts';

beforeEach(resetProcessRun);

const inventory = '[web]\nw1\nw2\n[db]\nd1';
const load = (files: Record<string, string>, options: Parameters<typeof loadProject>[1] = {}) =>
  loadProject(createRepository({ inventory, ...files }), { playbook: 'site.yml', ...options });
const listVars = async (...args: Parameters<typeof load>) =>
  Object.fromEntries((await load(...args)).hosts.map(({ name, vars }) => [name, revealAll(vars)]));

describe('the option playbook', () => {
  test('gives the hosts of a play its vars and vars_files, above the inventory and below -e', async () => {
    const files = {
      'group_vars/all': '{ a: all, b: all, c: all, d: all, e: all, stage: prod }',
      'site.yml': '- { import_playbook: web.yml, vars: { b: import } }',
      'web.yml':
        '- { hosts: web, vars: { a: play, b: play, c: play }, vars_files: ["{{ stage }}.yml", [no.yml, d.yml]] }',
      'vars/prod.yml': '{ c: "file-{{ a }}", d: first, e: file }',
      'd.yml': 'd: yes',
    };
    expect(await listVars(files, { extra: ['e=given'] })).toMatchObject({
      w1: { a: 'play', b: 'import', c: 'file-play', d: true, e: 'given' },
      d1: { a: 'all', b: 'all', c: 'all', d: 'all', e: 'given' },
    });
    expect(listFaults()).toEqual([]);
  });

  test.each([
    ['all:!w2', 'w1,d1'],
    ['[db, missing, w2]', 'w2,d1'],
    ['"web:&w*1"', 'w1'],
    ['web[0]', 'w1'],
    ['missing', ''],
    ['"{{ target | default(\'db\') }}"', 'd1'],
    ['"{{ target }}"', 'w1,w2,d1'],
  ])('a play on %s runs on %j', async (pattern, names) => {
    const { hosts } = await load({ 'site.yml': `- hosts: ${pattern}\n  vars: { a: 1 }` });
    expect(hosts.flatMap(({ name, vars }) => (vars['a'] === 1 ? name : [])).join()).toBe(names);
  });

  test('reads passwords from a vault in vars_files, and masks them', async () => {
    const { hosts } = await load(
      {
        ...vaultFiles,
        'group_vars/all': '{ ansible_become_password: "{{ sudo_pw }}", token: "{{ vault_token }}" }',
        'site.yml': '- { hosts: all, vars_files: vault.yml }\n- { hosts: all }',
        'vault.yml': encryptVault('{ sudo_pw: for-sudo, vault_token: for-the-api }'),
      },
      { schema: z.strictObject({ token: secretString() }) },
    );
    expect(revealAll(hosts[0])).toMatchObject({ become: { password: 'for-sudo' }, vars: { token: 'for-the-api' } });
    expect([redact('for-sudo for-the-api'), listFaults()]).toEqual(['••••• •••••', []]);
  });

  test('applies a login that all plays of a host share, and notes one that they do not', async () => {
    const { hosts, notes } = await load({
      'host_vars/w2': 'ansible_ssh_user: own',
      'site.yml': '- { hosts: db, remote_user: root, port: 2222 }\n- { hosts: all, remote_user: deploy, port: 2222 }',
    });
    expect(hosts.map(({ ssh }) => ssh)).toEqual([
      { user: 'deploy', port: 2222 },
      { user: 'own', port: 2222 },
      { port: 2222 },
    ]);
    // The first play logs in as root, as the roles do.
    expect(notes).toEqual([
      expect.stringMatching(/ansible_user: has another value in the play at .*site.yml:2:.*\(d1\)/),
    ]);
    expect(listFaults()).toEqual([]);
  });

  test('takes the last value if plays disagree, and reports that', async () => {
    const files = {
      'site.yml': '- { hosts: all }\n- { hosts: db }\n- { hosts: db, vars: { a: 2 } }',
      'group_vars/all': 'a: 1',
    };
    expect(await listVars(files)).toEqual({ w1: { a: 1 }, w2: { a: 1 }, d1: { a: 2 } });
    expect(listFaults()).toEqual([
      expect.stringMatching(/all:1:1: a: has another value in the play at .*site.yml:1:.*\(d1\); give it one/),
    ]);
  });

  test.each([
    ['vars_files: ["{{ ansible_os_family }}.yml"]', 'may come from the file that vars_files names'],
    ['vars_files: ["{{ ansible_os_family }}/Debian.yml"]', 'may come from the file that vars_files names'],
    ['vars_prompt: [name: a]', 'is asked for by vars_prompt'],
  ])('a var from %s does not get its default', async (keyword, message) => {
    const files = { 'site.yml': `- { hosts: db, ${keyword} }`, 'vars/Debian.yml': 'a: x' };
    const schema = z.strictObject({ a: z.string().default('default') });
    await expect(load(files, { schema })).rejects.toThrow(message);
    expect(await listVars(files, { schema, extra: ['a=given'] })).toMatchObject({ d1: { a: 'given' } });
  });

  test('notes the files that it cannot find', async () => {
    const { notes } = await load({
      'site.yml': '- import_playbook: a.b.c\n- import_playbook: site.yml\n- { hosts: db, vars_files: x }',
    });
    expect(notes.join('\n')).toMatch(/cannot find the playbook a.b.c[^]*vars_files: this file does not exist/);
  });

  test.each([
    [{}, 'site.yml is not a file'],
    [{ 'site.yml': 'hosts: all' }, 'is not a list of plays'],
    [{ 'site.yml': '- "open' }, 'site.yml:1'],
    [{ 'site.yml': '- { hosts: all, vars_files: v }', v: encryptVault('a: 1') }, 'no password file is set'],
  ])('refuses %j', async (files, message) => {
    await expect(load(files)).rejects.toThrow(message);
  });
});

describe('the playbook of a step', () => {
  const schema = z.strictObject({ port: z.number().default(80), app: z.record(z.string(), z.number()).optional() });
  async function check(files: Record<string, string>, options: Parameters<typeof loadProject>[1] = {}) {
    const { source } = await loadProject(createRepository({ inventory, ...files }), { schema, ...options });
    source?.checkPlaybook?.('ansible/site.yml');
    return listFaults();
  }
  const beside = {
    'ansible/site.yml': '- hosts: web',
    'ansible/group_vars/all.yml': '{ port: 8443, ansible_port: 2222, undeclared: 1, ansible_become_password: x }',
  };

  test('is reported if it has vars beside it that the inventory does not read', async () => {
    const fix = "(w1, w2); pass playbook: 'ansible/site.yml' and groupVars('ansible/group_vars', …) to fromAnsible";
    expect(await check(beside)).toEqual([
      expect.stringMatching(/all.yml:1:3: port: has another value/),
      expect.stringContaining(fix),
    ]);
    expect(await check(beside, { varsFolder: 'ansible/group_vars' })).toEqual([]);
  });

  test.each([
    [{ 'ansible/site.yml': '- hosts: db', 'group_vars/all': 'port: 1' }, 0],
    [{ 'ansible/site.yml': '- { hosts: db, vars: { port: 1 } }' }, 1],
    [{ 'ansible/site.yml': '- hosts: db', 'ansible/vars_plugins/store.py': '' }, 1],
    [{ 'ansible/site.yml': '- { hosts: db, vars: { port: 1 } }', inventory: '[db]\nd1 port=1' }, 0],
    [{ 'ansible/site.yml': '- { hosts: db, vars: { n: 2 } }', inventory: '[db]\nd1 n=1 port="{{ n }}"' }, 1],
    [{ 'ansible/site.yml': '- { hosts: db, vars: { n: 1 } }', inventory: '[db]\nd1 n=1 port="{{ n }}"' }, 0],
  ])('%j has %i mistakes', async (files, count) => {
    expect(await check(files)).toHaveLength(count);
  });

  test('is reported if the roles get vars from a folder that it does not read', async () => {
    const files = { 'ansible/site.yml': '- hosts: db', 'other/group_vars/all': 'port: 1' };
    expect(await check(files, { varsFolder: 'other/group_vars' })).toEqual([
      expect.stringContaining('port: has another'),
    ]);
  });

  test('gets only a note for another login user', async () => {
    const notes: string[] = [];
    onTestFinished(onProjectNote((text) => notes.push(text)));
    expect(await check({ 'ansible/site.yml': '- { hosts: db, remote_user: deploy }' })).toEqual([]);
    expect(notes.at(-1)).toContain('ansible_user: has another value');
  });

  test('is reported if -e sets only a part of a map', async () => {
    const files = { 'ansible/site.yml': '- hosts: db', 'ansible/group_vars/all': 'app: { a: 1, b: 2 }' };
    const varsFolder = 'ansible/group_vars';
    expect(await check(files, { varsFolder, extra: ['app.a=3'] })).toEqual([
      expect.stringContaining('replaces that map'),
    ]);
    expect(await check(files, { varsFolder, extra: ['{ app: { a: 3, b: 4 } }'] })).toEqual([]);
  });
});

describe('the default of a schema', () => {
  const schema = z.strictObject({ app_dir: z.string().default('/srv'), app_log: z.string() });
  const loadLog = async (yaml: string) =>
    (await loadProject(createRepository({ inventory: 'a', 'group_vars/all': yaml }), { schema })).hosts[0]?.vars[
      'app_log'
    ];

  test.each([
    ['app_log: "{{ app_dir }}/log"', '/srv/log', 0],
    ['{ app_log: "{{ base }}/log", base: "{{ app_dir }}" }', '/srv/log', 0],
    ['{ app_log: "{{ app_dir }}/log", app_dir: /opt }', '/opt/log', 0],
    ['app_log: "{{ app_dir | default(\'/srv\') }}/log"', '/srv/log', 0],
    ['app_log: "{{ app_dir | default(\'/var\') }}/log"', '/var/log', 1],
  ])('%s gives %s', async (yaml, value, mistakes) => {
    expect([await loadLog(yaml), listFaults().length]).toEqual([value, mistakes]);
  });

  test('applies only to the hosts of its group', async () => {
    const folder = createRepository({ inventory, 'group_vars/all': 'b: "{{ a }}"' });
    const b = z.string();
    const groupSchemas = { web: z.strictObject({ a: z.string().default('x'), b }), db: z.strictObject({ b }) };
    await expect(loadProject(folder, { groupSchemas })).rejects.toThrow(/a is undefined.*\(d1\)/);
  });
});

test('a play that names the default user gives no note', async () => {
  const folder = createRepository({
    inventory: 'h1',
    'site.yml': '[{ hosts: all, remote_user: root }, { hosts: all }]',
  });
  expect((await loadProject(folder, { playbook: 'site.yml' })).notes).toEqual([]);
});
