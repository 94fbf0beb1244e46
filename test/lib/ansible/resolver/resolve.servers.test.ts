import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { roleVars } from '../../../../lib/ansible/role-vars.ts';
import { revealAll } from '../../../../lib/core/objects.ts';
import { clearKnownSecrets, redact } from '../../../../lib/core/secret.ts';
import { secretString } from '../../../../lib/inventory/secret-schema.ts';
import { ansibleEnvironment, ansibleVersions } from '../../../support/ansible.ts';
import { createRepository, encryptVault, vaultFiles, vaultValue } from '../../../support/ansible-repository.ts';
import { rejectionMessage } from '../../../support/inventory.ts';
import { loadProject } from '../project.ts';

/** A stub of a cloud's inventory plugin. It logs each query. */
const cloudPlugin = `
from ansible.plugins.inventory import BaseInventoryPlugin

class InventoryModule(BaseInventoryPlugin):
    NAME = 'cloud'

    def parse(self, inventory, loader, path, cache=True):
        print('query', file=open('queries', 'a'))
        inventory.add_group('cloud')
        for name, address in (('c2', '127.0.0.12'), ('c1', '127.0.0.11')):
            inventory.add_host(name, 'cloud')
            inventory.set_variable(name, 'private_ip', address)
            inventory.set_variable(name, 'user_data', 'boot-token-' + name)
`;

/** A stub of a secret store's vars plugin. */
const storePlugin = `
from ansible.plugins.vars import BaseVarsPlugin

class VarsModule(BaseVarsPlugin):
    def get_vars(self, loader, path, entities):
        if not any(entity.name == 'c1' for entity in entities):
            return {}
        return {'token': 'from-the-store', 'replaced': 'by-the-store', 'ansible_become_password': 'for-sudo', 'other': 1}
`;

describe.each(ansibleVersions)('ansible-core %s', (ansibleVersion) => {
  beforeEach(() => {
    clearKnownSecrets();
    for (const [name, value] of Object.entries(ansibleEnvironment(ansibleVersion))) vi.stubEnv(name, value);
  });

  test('shows parts of plain vars and instance ids, and refuses a value that needs the default of one role', async () => {
    const folder = createRepository({
      inventory: 'h1',
      'group_vars/all': `site: "{{ 'https://shop.test/a' | urlsplit('hostname') }}"
id: "{{ lookup('pipe', 'echo i-0123456789abcdef0') }}"
url: "{{ lookup('pipe', 'echo ' ~ port | default(1)) }}"`,
    });
    const withPort = (port: number) => z.object({ url: z.string(), port: z.number().default(port) });
    const { hosts, showVars } = await loadProject(folder, {
      ansibleVersion,
      schema: z.strictObject({ site: z.string(), id: z.string() }),
      roleVars: [80, 81].map((port) => ({ schema: withPort(port), hosts: 'all' })),
    });
    expect(showVars('h1')?.map(({ value }) => value)).toEqual(['"shop.test"', '"i-0123456789abcdef0"']);
    expect(() => hosts.map(roleVars(withPort(80)))).toThrow('uses port, which does not have one default');
  });

  test('evaluates lookups and filters with the vars of plays, -e and the schema, for the hosts that declare them', async () => {
    const folder = createRepository({
      ...vaultFiles,
      inventory: `[web]\nw1 ansible_port="{{ lookup('pipe', 'echo 2222') }}"\n[db]\nd1`,
      'site.yml': '- { hosts: web, vars: { mode: 0644, ports: { 80: "{{ shift }}" } }, vars_files: [vault.yml] }',
      'vault.yml': encryptVault(`word: from-vault\ntext: !unsafe "{{ kept }}"`),
      'filter_plugins/own.py': "class FilterModule:\n    def filters(self):\n        return {'twice': lambda x: x * 2}",
      'group_vars/all': `
piped: "{{ lookup('pipe', 'echo ' ~ inventory_hostname ~ ' >>calls; echo looked-up') }}"
undeclared: "{{ lookup('pipe', 'echo undeclared >>calls') }}"
mixed:
  plain: ordinary
  hidden: ${vaultValue('inline-secret')}
  list: "{{ [mode | twice, ports[80] | twice, word | twice, text, dir, ansible_host, hostvars.d1.shift] }}"
  left_out: "{{ missing | default(omit) }}"`,
    });
    const web = z.strictObject({
      piped: secretString(),
      dir: z.string().default('/srv'),
      mixed: z.strictObject({ plain: z.string(), hidden: secretString(), list: z.array(z.unknown()) }),
    });
    const options = { ansibleVersion, playbook: 'site.yml', groupSchemas: { web }, extra: ['shift=4'] };
    const { hosts, showVars } = await loadProject(folder, options);
    const list = [840, 8, 'from-vaultfrom-vault', '{{ kept }}', '/srv', 'w1', 4];
    expect(revealAll(hosts[0])).toMatchObject({
      ssh: { port: 2222 },
      vars: { piped: 'looked-up', mixed: { plain: 'ordinary', hidden: 'inline-secret', list } },
    });
    expect(readFileSync(join(folder, 'calls'), 'utf8')).toBe('w1\n');
    expect(redact('looked-up ordinary')).toBe('••••• ordinary');
    expect(showVars('w1')?.[0]).toMatchObject({
      value: '"•••••"',
      origin: expect.stringMatching(/all:2:1 \(resolved by Ansible\)/),
    });
  });

  test('reads inventory plugins and vars plugins, and queries them once', async () => {
    const folder = createRepository({
      'ansible.cfg': '[defaults]\ninventory_plugins = plugins\nvault_password_file = password\nhash_behaviour = merge',
      password: 'sesame',
      'plugins/cloud.py': cloudPlugin,
      'vars_plugins/store.py': storePlugin,
      'inventory/1.yml': 'plugin: cloud',
      'inventory/2.yml': `all: { vars: { kept: ${vaultValue('inline-secret')}, name: "on-{{ inventory_hostname }}" } }`,
      'inventory/3.yml':
        'plugin: constructed\ncompose: { ansible_host: private_ip }\ngroups: { odd: "\'1\' in inventory_hostname" }',
      'group_vars/all': '{ replaced: in-the-file, map: { a: 1 } }',
      'group_vars/odd': 'map: { b: merged-text }',
    });
    const text = z.string().default('default');
    const schema = z.strictObject({
      token: text,
      replaced: text,
      user_data: text,
      name: text,
      kept: secretString(),
      map: z.unknown(),
    });
    const { hosts, groups, source } = await loadProject(folder, { ansibleVersion, schema });
    const common = { kept: 'inline-secret' };
    expect(revealAll(hosts)).toMatchObject([
      {
        address: '127.0.0.12',
        vars: { ...common, name: 'on-c2', token: 'default', replaced: 'in-the-file', map: { a: 1 } },
      },
      {
        address: '127.0.0.11',
        become: { password: 'for-sudo' },
        vars: {
          token: 'from-the-store',
          replaced: 'by-the-store',
          user_data: 'boot-token-c1',
          map: { a: 1, b: 'merged-text' },
        },
      },
    ]);
    expect(Object.fromEntries(groups)).toEqual({ cloud: ['c2', 'c1'], odd: ['c1'] });
    expect(readFileSync(join(folder, 'queries'), 'utf8')).toBe('query\n');
    expect(redact('from-the-store boot-token-c1 in-the-file 127.0.0.11')).toBe('••••• ••••• in-the-file 127.0.0.11');
    expect(redact('merged-text')).toBe('merged-text');
    const templateVars = source?.openHostVars?.(undefined, () => undefined).find('c1');
    expect(() => templateVars?.('other')).toThrow('comes from a vars plugin');
  });

  test('leaves what needs facts unknown, also with a default', async () => {
    const expressions = {
      fact: "ansible_distribution | default('x')",
      nested: "ansible_facts.get('fqdn', 'x')",
      foreign: "hostvars.h1.get('ansible_fqdn', 'x')",
      extracted: "['h1'] | map('extract', hostvars, 'ansible_fqdn') | map('default', 'x') | join",
      looked_up: "lookup('vars', 'ansible_' ~ 'fqdn', default='x')",
    };
    const lines = Object.entries(expressions).map(
      ([name, text]) => `${name}: "{{ lookup('items', ['a']) ~ (${text}) }}"`,
    );
    const folder = createRepository({ inventory: 'h1', 'group_vars/all': lines.join('\n') });
    const { hosts, facts } = await loadProject(folder, { ansibleVersion });
    expect(facts?.pending.get('h1')).toEqual(Object.keys(expressions));
    for (const name of Object.keys(expressions))
      expect(() => hosts[0]?.vars[name]).toThrow(new RegExp(`${name} of h1 needs the fact ansible_`));
    expect(() => ({ ...hosts[0]?.vars })).toThrow('needs the fact');
  });

  test('refuses what needs a running play, and what Ansible cannot evaluate', async () => {
    const failing = `{ word: from-vault, failing: "{{ lookup('pipe', 'false ' ~ word) }}", ciphertext: "{{ lookup('items', ['ENC[AES256_GCM,data:x]']) }}" }`;
    const folder = createRepository({
      ...vaultFiles,
      inventory: 'h1',
      'group_vars/all': `batch: "{{ ansible_fqdn | default('') }}{{ ansible_play_batch | default([]) }}"`,
      'host_vars/h1': encryptVault(failing),
    });
    const message = await rejectionMessage(loadProject(folder, { ansibleVersion }));
    expect(message).toMatch(/batch: .*ansible_play_batch is known only while a play runs/);
    expect(message).toMatch(/failing: cannot be evaluated by Ansible: .*returned 1/);
    expect(message).toContain('ciphertext: is encrypted with SOPS');
    expect(message).not.toContain('from-vault');
  });

  test('reports an inventory plugin that fails', async () => {
    const folder = createRepository({ 'cloud.yml': 'plugin: missing.cloud.hosts' });
    await expect(loadProject(folder, { paths: ['cloud.yml'] })).rejects.toThrow(
      /Ansible failed: .*missing.cloud.hosts/,
    );
  });
});
