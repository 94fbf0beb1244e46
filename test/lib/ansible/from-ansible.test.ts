import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { kubernetesHooks } from '../../../commands/hooks.ts';
import { fromAnsible } from '../../../commands/with-hooks.ts';
import { detectAnsibleInventory } from '../../../lib/ansible/from-ansible.ts';
import { isSecret, reveal } from '../../../lib/core/secret.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { loadInventory } from '../../../lib/inventory/load.ts';
import { createInventoryFolder, rejectionMessage, thrownMessage } from '../../support/inventory.ts';

const schema = z.strictObject({ level: z.string().default('none'), map: z.record(z.string(), z.number()).default({}) });
const vars = groupVars('own', schema);

/** Reads an inventory from a temporary folder, with an explicit group mapping. */
function read(text: string, files: Readonly<Record<string, string>> = {}, name = 'inventory') {
  const folder = createInventoryFolder({ ...files, [`/${name}`]: text });
  vi.spyOn(process, 'cwd').mockReturnValue(folder);
  const definition = fromAnsible(join(folder, name), { groups: { one: 'one', two: ['two', 'more'] }, vars });
  return { folder, definition };
}
const readProblems = (text: string, files?: Readonly<Record<string, string>>, name?: string): string =>
  thrownMessage(() => read(text, files, name))
    .split('\n')
    .slice(1)
    .map((line) => line.trim())
    .join('\n');

beforeEach(() => vi.stubEnv('KONVERGE_TEST_BECOME', 'open-sesame'));
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

const groups = '[one]\na\n[two]\nb\n[more]\nc\n';

describe('connection vars', () => {
  const readEntry = (line: string) => read(`[one]\nx ${line}\n[two]\n[more]\n`).definition.hosts['x'];

  it.each([
    ['', { address: 'x' }],
    ['ansible_host=10.0.0.1', { address: '10.0.0.1' }],
    [
      'ansible_ssh_host=10.0.0.1 ansible_ssh_port=23 ansible_ssh_user=u',
      { address: '10.0.0.1', ssh: { port: 23, user: 'u' } },
    ],
    ['ansible_host=gate ip=10.0.0.1', { address: '10.0.0.1', ssh: { host: 'gate' } }],
    ['ansible_ssh_private_key_file=~/.ssh/k', { address: 'x', ssh: { identity: '~/.ssh/k' } }],
    ['ansible_become=yes', { address: 'x', become: { method: 'sudo' } }],
    ['ansible_become=False', { address: 'x', become: { method: 'none' } }],
    ['ansible_become_method=sudo ansible_become_user=root', { address: 'x' }],
    ['ansible_become_method=community.general.sudosu', { address: 'x', become: { method: 'sudosu' } }],
    ['ansible_become_method=su', { address: 'x', become: { method: 'su' } }],
    ['ansible_become=yes ansible_become_method=community.general.doas', { address: 'x', become: { method: 'doas' } }],
    [`ansible_ssh_common_args='-o ForwardAgent=yes'`, { address: 'x', ssh: { forwardAgent: true } }],
    ['ansible_ssh_extra_args=-A', { address: 'x', ssh: { forwardAgent: true } }],
    ['ansible_connection=local', { address: 'x', local: true }],
    ['ansible_connection=ssh', { address: 'x' }],
    [`ansible_ssh_common_args='-J u@gate:2222'`, { address: 'x', ssh: { jump: 'u@gate:2222' } }],
    ['ansible_host_key_checking=false', { address: 'x', ssh: { hostKeys: 'accept-new' } }],
  ])('converts "%s" to a host entry', (line, entry) => {
    expect(readEntry(line)).toEqual(entry);
  });

  it.each(['ansible_password', 'ansible_ssh_pass', 'ansible_become_pass', 'ansible_become_password'])(
    '%s becomes a Secret',
    (name) => {
      const entry = readEntry(`${name}='a "b" c'`);
      const password = name.includes('become') ? entry?.become?.password : entry?.ssh?.password;
      expect(isSecret<string>(password) && reveal(password)).toBe('a "b" c');
      expect(JSON.stringify(entry)).not.toContain('"b"');
    },
  );

  it.each([
    ['ansible_connection=winrm', "ansible_connection: 'winrm' is not supported"],
    ['ansible_become_method=pbrun', "ansible_become_method: 'pbrun' is not supported"],
    ['ansible_port=ssh', "ansible_port: 'ssh' is not a valid port"],
    [`ansible_user='{{ me }}'`, 'ansible_user: cannot be evaluated: me is undefined'],
    [`ansible_ssh_common_args='-F other'`, `'-F other' is not supported`],
  ])('rejects %s with its location', (line, problem) => {
    expect(readProblems(`[one]\nx ${line}\n[two]\n[more]\n`)).toMatch(/^inventory:2:1 /);
    expect(readProblems(`[one]\nx ${line}\n[two]\n[more]\n`)).toContain(problem);
  });
});

describe('vars', () => {
  const load = (text: string, files: Readonly<Record<string, string>> = {}) => {
    const { folder, definition } = read(text, files);
    const localVars = groupVars('.', schema);
    return loadInventory({ ...definition, vars: localVars }, { file: join(folder, 'own', 'hosts.ts'), cwd: folder });
  };
  const levels = '[one:vars]\nlevel=group\n[all:vars]\nlevel=all\n';

  it("follow Ansible's precedence, replace maps whole and keep their origins", async () => {
    const files = {
      '/own/all.yaml': 'level: ours\nmap: { z: 1 }\n',
      'all.yml': 'level: file of all\nmap: { x: 1, y: 1 }\n',
      'one.yml': 'level: file of one\nmap: { x: 2 }\n',
    };
    const inventory = await load(`${groups}${levels}`, files);
    expect(inventory.hosts.map((host) => host.vars)).toEqual([
      { level: 'file of one', map: { z: 1, x: 2 } },
      { level: 'file of all', map: { z: 1, x: 1, y: 1 } },
      { level: 'file of all', map: { z: 1, x: 1, y: 1 } },
    ]);
    expect(inventory.showVars('a')?.map(({ path, origin }) => `${path} ${origin}`)).toEqual([
      'level group_vars/one.yml:1:1',
      'map.z own/all.yaml:2:8',
      'map.x group_vars/one.yml:2:8',
    ]);
  });

  it('of a host override group vars, and host_vars override inline vars', async () => {
    const text = `${groups.replace('a\n', 'a level=inline\n').replace('c\n', 'c level=inline\n')}${levels}`;
    const inventory = await load(text, {
      '/own/all.yaml': '',
      '/host_vars/c.yaml': 'level: file of c\n',
      'one.yml': 'level: file\n',
    });
    expect(inventory.hosts.map((host) => host.vars.level)).toEqual(['inline', 'all', 'file of c']);
  });

  it('are validated, with their location in the message', async () => {
    const text = `${groups}[one:vars]\nlevel=1.30\n`;
    expect(await rejectionMessage(load(text, { '/own/all.yaml': '' }))).toContain(
      'inventory:8:1  level: expected a string, got a number (a)',
    );
  });

  it('that are unknown are noted once and may contain expressions', async () => {
    const text = `${groups}[all:vars]\nansible_python_interpreter=x\nfoo={{ bar }}\n[two:vars]\nansible_shell_type=sh\n`;
    const inventory = await load(text, {
      '/own/all.yaml': '',
      'all.yml': 'kube_x: 1\nkube_y: !vault |\n  $ANSIBLE_VAULT\n',
    });
    expect(inventory.notes).toEqual([
      '  inventory  ignored unknown vars: foo, kube_x, kube_y',
      '  inventory:8:1  ansible_python_interpreter: is not used by konverge and is ignored',
      '  inventory:11:1  ansible_shell_type: is not used by konverge and is ignored',
    ]);
  });

  it.each([
    ['level: "{{ x }}"\n', 'group_vars/all.yml:1:1  level: cannot be evaluated: x is undefined'],
    ['map:\n  x: !vault |\n    $ANSIBLE_VAULT\n', 'group_vars/all.yml:2:3  map.x: is not valid ansible-vault data'],
    ['$ANSIBLE_VAULT;1.1;AES256\n6162\n', 'group_vars/all.yml  is not valid ansible-vault data'],
    ['a: b: c\n', 'group_vars/all.yml:1'],
  ])('rejects the vars file %j', async (file, problem) => {
    await expect(async () => load(groups, { '/own/all.yaml': '', 'all.yml': file })).rejects.toThrow(problem);
  });
});

describe('groups', () => {
  const detect = (text: string, name = 'inventory', optional: readonly string[] = []) => {
    const folder = createInventoryFolder({ [`/${name}`]: text });
    vi.spyOn(process, 'cwd').mockReturnValue(folder);
    return detectAnsibleInventory(
      join(folder, name),
      { groups: { controlPlane: [], workers: [] }, vars },
      optional,
      kubernetesHooks.conventions,
    );
  };

  it.each([
    ['[kube_control_plane]\na\n[kube_node]\nb\n'],
    ['[kube-master]\na\n[kube-node]\nb\n'],
    ['[control_plane]\na\n[workers]\nb\n'],
    ['[controlPlane]\na\n[Workers]\nb\n'],
  ])('detects the groups in %j', (text) => {
    expect(detect(text).groups).toMatchObject({ controlPlane: ['a'], workers: ['b'] });
  });

  it('suggests a mapping module if a group cannot be detected', () => {
    const error = (() => {
      try {
        return detect('[masters]\na\n[kube_node]\nb\n[etcd]\na\n');
      } catch (thrown) {
        return thrown;
      }
    })();
    expect(error).toMatchObject({
      code: 'BadInput',
      message: 'inventory: no group matches controlPlane; found masters, kube_node, etcd',
      details: { fix: expect.stringContaining("groups: { controlPlane: 'GROUP_NAME', workers: 'kube_node' }") },
    });
  });

  it('includes the hosts of an optional group if it exists', () => {
    const text = '[kube_control_plane]\na\n[kube_node]\nb\n';
    const definition = detect(`${text}[etcd]\ne\n`, 'inventory', ['etcd']);
    expect(definition.groups).toMatchObject({ etcd: ['e'] });
    expect(Object.keys(definition.hosts)).toEqual(['a', 'b', 'e']);
    expect(detect(text, 'inventory', ['etcd']).groups).not.toHaveProperty('etcd');
    expect(Object.keys(detect(`${text}[etcd]\ne\n`).hosts)).toEqual(['a', 'b']);
  });

  it('suggests the closest name for an unknown group', () => {
    const folder = createInventoryFolder({ '/inventory': groups });
    expect(() => fromAnsible(join(folder, 'inventory'), { groups: { one: 'onne' }, vars })).toThrow(
      expect.objectContaining({ details: expect.objectContaining({ fix: "did you mean 'one'?" }) }),
    );
  });

  it('orders hosts by group, drops unassigned hosts and keeps other groups for --limit', () => {
    const { definition } = read(`[all]\nspare\nb\n${groups}[rack-1]\nc\nspare\n[odd.name]\na\n[lost]\nspare\n`);
    expect(Object.keys(definition.hosts)).toEqual(['a', 'b', 'c']);
    expect(definition.groups).toEqual({ one: ['a'], two: ['b', 'c'], more: ['c'], 'rack-1': ['c'] });
    const notes = definition.source?.notes({ folder: '', valueAt: () => undefined }) ?? [];
    expect(notes.map(({ message }) => message)).toEqual(['ignored hosts that are in none of one, two: spare']);
  });
});

describe('unsupported files', () => {
  it.each([
    ['hosts.toml', '', 'TOML inventories are not supported', 'ansible-inventory'],
    ['script', '#!/bin/sh\n', 'is a script that is not executable', 'chmod +x'],
    ['hosts', '$ANSIBLE_VAULT;1.1\n', 'is not valid ansible-vault data', 'restore it'],
    ['aws.yml', 'plugin: aws_ec2\n', 'aws.yml:1:1  is the configuration of an inventory plugin', 'ansible-inventory'],
  ])('rejects %s and suggests a fix', (name, text, message, fix) => {
    const folder = createInventoryFolder({ [`/${name}`]: text });
    const attempt = () => fromAnsible(join(folder, name), { groups: {}, vars });
    expect(attempt).toThrow(expect.objectContaining({ code: 'BadInput', message: expect.stringContaining(message) }));
    expect(attempt).toThrow(
      expect.toSatisfy((error: Error) =>
        JSON.stringify([error.message, 'details' in error && error.details]).includes(fix),
      ),
    );
  });

  it('rejects the directory of a project and a missing file', () => {
    const root = createInventoryFolder({ '/hosts.ts': '' });
    expect(() => fromAnsible(root, { groups: {}, vars })).toThrow(/is a directory/);
    expect(() => fromAnsible(join(root, 'nowhere.ini'), { groups: {}, vars })).toThrow(/cannot be read/);
  });
});

it("reads konverge's group_vars only once if they are next to the Ansible inventory", async () => {
  const folder = createInventoryFolder({
    'all.yaml': 'level: all\n',
    'one.yaml': 'level: one\n',
    '/inventory': groups,
  });
  const definition = fromAnsible(join(folder, 'inventory'), {
    groups: { one: 'one', two: ['two', 'more'] },
    vars: groupVars('group_vars', schema),
  });
  const inventory = await loadInventory(definition, { file: join(folder, 'hosts.ts'), cwd: folder });
  expect(inventory.hosts.map((host) => host.vars.level)).toEqual(['one', 'all', 'all']);
  expect(inventory.notes).toEqual([]);
});
