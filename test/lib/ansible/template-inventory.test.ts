import { describe, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { inFaultScope } from '../../../lib/core/faults.ts';
import { resetProcessRun } from '../../../lib/core/run.ts';
import { isSecret, redact, reveal } from '../../../lib/core/secret.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import type { HostView } from '../../../lib/inventory/types.ts';
import { type JinjaOptions, jinja } from '../../../lib/play/jinja-template.ts';
import { renderSecretTemplate, renderTemplate } from '../../../lib/play/template.ts';
import { getFqdn, recordFqdn } from '../../../lib/resources/facts/fqdn.ts';
import { fakeFacts } from '../../../lib/testing/hosts.ts';
import { createRepository, encryptVault, vaultFiles, vaultValue } from '../../support/ansible-repository.ts';
import { loadFromFolder } from '../../support/inventory.ts';
import { listFaults, loadProject } from './project.ts';

const files = {
  ...vaultFiles,
  inventory: '[web]\nb port=81\na\n[db]\nc ansible_host=127.0.0.3\n[prod:children]\nweb\ndb',
  'group_vars/all/vault': encryptVault('from_vault: text-of-a-vault'),
  'group_vars/all/vars': `
port: 80
next: "{{ port + 1 }}"
inline: ${vaultValue('text-of-a-value')}
by_file: "{{ lookup('file', 'key') }}"
by_template: "{{ lookup('template', 'login.j2') }}"
by_vault_template: "{{ lookup('template', 'key') }}"
by_include: "{{ lookup('template', 'outer.j2') }}"
by_env: "{{ lookup('env', 'KONVERGE_TOKEN') }}"`,
  key: encryptVault('text-of-a-file'),
  'templates/login.j2': 'password={{ inline }}',
  'templates/outer.j2': '{% include "key" %}',
};
const load = (schema: z.ZodType<Record<string, unknown>> = z.strictObject({}), more = {}) =>
  loadProject(createRepository({ ...files, ...more }), { ansibleVersion: '2.20', schema });

function request(text: string, host: HostView | undefined, options?: JinjaOptions) {
  const target = host && { host, facts: fakeFacts(host, 'debian') };
  return [createRepository({ 'templates/a.j2': text }), 'a.j2', jinja({}, options), target] as const;
}
const render = (...args: Parameters<typeof request>) => renderTemplate(...request(...args));

test.each([
  ['{{ groups.prod }} {{ group_names }}', "['b', 'a', 'c'] ['prod', 'web']"],
  ['{{ groups.web | map("extract", hostvars, "next") | map("int") | sum }} {{ hostvars.a.next * 2 }}', '163 162'],
  ['{% for h in hostvars %}{{ hostvars[h].ansible_host | default(h) }} {% endfor %}', 'b a 127.0.0.3 '],
  ['{{ hostvars[inventory_hostname].ansible_os_family }} {{ hostvars.x is defined }}', 'Debian False'],
])('%s in a repository', async (text, expected) => {
  const { hosts } = await load();
  expect(render(text, hosts[0])).toBe(expected);
});

test('the hosts of hosts.ts have groups and hostvars too', async () => {
  const { hosts } = await loadFromFolder(createRepository({ 'group_vars/all.yaml': 'port: 80' }), {
    vars: groupVars('group_vars', z.object({ port: z.number() })),
    hosts: { a: { address: '127.0.0.2' }, b: { address: '127.0.0.3', vars: { port: 81 } } },
    groups: { web: ['b'] },
  });
  expect(render('{{ groups }} {{ group_names }} {{ hostvars.b.ansible_host }}:{{ hostvars.b.port }}', hosts[0])).toBe(
    "{'all': ['a', 'b'], 'ungrouped': ['a'], 'web': ['b']} ['ungrouped'] 127.0.0.3:81",
  );
});

test('the facts of other hosts must be passed', async () => {
  const { hosts } = await load();
  const [own, other = expect.unreachable()] = hosts;
  const text = `{{ hostvars.${other.name}.ansible_facts.os_family | default('none') }}`;
  expect(render(text, own, { facts: [{ ...other, facts: fakeFacts(other, 'rhel') }] })).toBe('RedHat');
  expect(() => render(text, own)).toThrow(`a.j2:1: the template reads the facts of ${other.name}`);
  expect(() => render(text, own, { facts: [{ ...other, facts: undefined }] })).toThrow('could not be gathered');
});

test.each([
  [0, '127.0.1.1   web web.example.test\n', 'web.example.test'],
  [0, '::1 localhost alias\n', 'localhost'],
  [0, '', 'own-name'],
  [1, '', undefined],
])('the FQDN after exit code %i and %j is %s', (code, output, expected) => {
  const facts = fakeFacts({ name: 'a', address: '127.0.0.2', groups: [], vars: {} }, 'debian', {
    hostname: 'own-name',
  });
  recordFqdn(facts, { code, stdout: Buffer.from(output) });
  expect(getFqdn(facts)).toBe(expected);
});

describe('secrets', () => {
  test.each([
    ['from_vault', 'text-of-a-vault'],
    ['inline', 'text-of-a-value'],
    ['by_file', 'text-of-a-file'],
    ['by_template', 'password=text-of-a-value'],
    ['by_vault_template', 'text-of-a-file'],
    ['by_include', 'text-of-a-file'],
    ['by_env', 'text-of-the-environment'],
  ])('only a secret template reads %s through hostvars', async (name, value) => {
    vi.stubEnv('KONVERGE_TOKEN', 'text-of-the-environment');
    const args = request(`{{ hostvars.a.${name} }}`, (await load()).hosts[0]);
    expect(() => renderTemplate(...args)).toThrow('a plain template cannot read a secret');
    expect(reveal(renderSecretTemplate(...args))).toBe(value);
  });

  test.each(['by_file', 'by_template', 'by_vault_template', 'by_include'])('the var %s is a secret', async (name) => {
    const { hosts } = await load(z.object({ [name]: z.unknown() }));
    const value = hosts[0]?.vars[name];
    expect(isSecret(value) && redact(String(reveal(value)))).toBe('•••••');
    await expect(load(z.object({ [name]: z.string() }))).rejects.toThrow(name);
  });

  test('an error does not quote an encrypted template', async () => {
    const loading = load(z.object({ by_vault_template: z.unknown() }), { key: encryptVault('{{ leak }}') });
    await expect(loading).rejects.toThrow('it uses Jinja from an encrypted file');
  });
});

test.each([
  ["lookup('file', 'missing')", 'the file of the lookup does not exist'],
  ["lookup('file', 'templates')", 'templates cannot be read'],
  ["lookup('template', 'loop.j2')", 'nested more than'],
  ["lookup('template', 'login.j2', template_vars={})", 'the argument template_vars is not supported'],
  ["lookup('pipe', 'true')", 'a lookup other than env, file, template and vars'],
])('%s is refused', async (call, message) => {
  const more = { 'group_vars/web': `v: "{{ ${call} }}"`, 'loop.j2': "{{ lookup('template', 'loop.j2') }}" };
  await expect(load(z.object({ v: z.unknown().optional() }), more)).rejects.toThrow(message);
});

test('a var that the inventory sets must be passed, also as undefined', async () => {
  const { hosts } = await load(undefined, { 'host_vars/b': 'range: 1' });
  const [folder, name, , target] = request(
    '{{ port | default(1) }} {{ unset | default(2) }} {{ range(1) | list }}',
    hosts[0],
  );
  const renderWith = (vars) => inFaultScope({}, () => renderTemplate(folder, name, jinja(vars), target));
  expect(() => renderWith({})).toThrow('reads port, which the inventory sets');
  expect([renderWith({ port: 80 }), renderWith({ port: undefined })]).toEqual(['80 2 [0]', '1 2 [0]']);
});

describe('an INI value that Ansible reads differently', () => {
  const inventory = 'a\n[all:vars]\nports=80,443\nurl=x:{{ ports }}\n';
  const ports = z.object({ ports: z.unknown() });
  const misread = expect.stringMatching(/inventory:3:\d+: ports: has another value in Ansible/);
  const loadWith = (options: Parameters<typeof loadProject>[1]) => {
    resetProcessRun();
    return loadProject(createRepository({ inventory }), { schema: z.strictObject({}), ...options });
  };

  test.each([
    ['a schema', { schema: ports }],
    ['a loose schema', { schema: z.record(z.string(), z.unknown()) }],
    ["a role's schema", { roleVars: [{ schema: ports, hosts: 'all' }] }],
    ['a declared var', { schema: z.object({ url: z.string() }) }],
  ])('is a fault if %s reads it', async (_, options) => {
    await loadWith(options);
    expect(listFaults()).toEqual([misread]);
  });

  test('is no fault until a template reads it', async () => {
    const { hosts, notes } = await loadWith({});
    expect([notes, listFaults()]).toEqual([[], []]);
    expect(() => inFaultScope({}, () => render('{{ hostvars.a.ports }}', hosts[0]))).toThrow('[ini-literal]');
  });
});
