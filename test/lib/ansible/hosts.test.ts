import { expect, test } from 'vitest';
import { z } from 'zod';
import { resolveLimit } from '../../../lib/cli/inventory.ts';
import { formatVarsListing } from '../../../lib/cli/listing.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { assertConnectable } from '../../../lib/inventory/host-inventory.ts';
import { createRepository } from '../../support/ansible-repository.ts';
import { loadProject } from './project.ts';

const load = (inventory: string, options = {}) =>
  loadProject(createRepository({ inventory }), { schema: z.strictObject({}), ...options });

test("a group has Ansible's order, whatever the order of all hosts", async () => {
  const cluster = createCluster<string, unknown>(
    await load('[de]\nh2\n[us]\nh1\n[eu:children]\nde\n[prod:children]\neu\nus\n[db]\nh2\nh1\nh0'),
  );
  const sets = [cluster.all, cluster.group('prod'), cluster.group('prod').first, cluster.group('us', 'db')];
  expect(sets.map(({ hosts }) => hosts.map(({ name }) => name).join())).toEqual([
    'h2,h1,h0',
    'h1,h2',
    'h1',
    'h1,h2,h0',
  ]);
});

test.each(['a.b', '_x', '1st', 'büro'])('--limit accepts the group %s', async (group) => {
  expect(resolveLimit(group, await load(`a\n[${group}]\nb`))).toEqual(new Set(['b']));
});

test.each(['ansible_become_user=app', 'ansible_sudo_user="{{ role_var }}"'])('%s gets a note', async (line) => {
  const { hosts, notes } = await load(`a\nb ${line}`);
  expect(notes).toEqual([expect.stringMatching(/inventory:2:1 .* applies only to Ansible steps/)]);
  for (const host of hosts) expect(() => assertConnectable(host)).not.toThrow();
});

test.each([
  'ansible_become_method=pbrun',
  'ansible_port=ssh',
  'ansible_host="{{ missing }}"',
  'ansible_ssh_common_args="-F other"',
  'ansible_connection=docker ansible_docker_extra_args=-H',
])('%s refuses only its own host', async (line) => {
  const { hosts, notes } = await load(`a\nb ${line}`, { ansibleVersion: '2.20' });
  const [a = expect.unreachable(), b = expect.unreachable()] = hosts;
  expect(notes).toEqual([expect.stringMatching(/inventory:2:1 .*, so konverge will not connect \(b\)/)]);
  expect(() => assertConnectable(a)).not.toThrow();
  expect(() => assertConnectable({ ...b })).toThrow(/inventory:2:1: ansible_/);
  await expect(load(`b ${line}`, { ansibleVersion: '2.20' })).rejects.toThrow(
    'in the inventory, nothing was contacted',
  );
});

test.each([
  ['ansible_connection=local', 'group_vars/all', `ansible_user: "{{ lookup('env', 'KONVERGE_UNSET') }}"`],
  ['ansible_connection=local', 'group_vars/all', 'ansible_user:'],
  ['ansible_connection=local', 'group_vars/all', 'ansible_ssh_common_args: -F other'],
  ['ansible_connection=local', 'ansible.cfg', '[ssh_connection]\nssh_args = -F other'],
  ['ansible_become=false', 'group_vars/all', 'ansible_become_method: pbrun'],
  ['ansible_become=false', 'ansible.cfg', '[privilege_escalation]\nbecome_method = pbrun'],
])('a host with %s is not refused for a setting in %s that it does not use: %j', async (line, file, text) => {
  const { hosts } = await loadProject(createRepository({ inventory: `a ${line}\nb`, [file]: text }));
  const [a = expect.unreachable(), b = expect.unreachable()] = hosts;
  expect(() => assertConnectable(a)).not.toThrow();
  expect(() => assertConnectable(b)).toThrow(/has no value|is not supported/);
});

test('two names for one machine get a note', async () => {
  const { notes } = await load('a ansible_host=127.0.0.2\nb ansible_host=127.0.0.2');
  expect(notes).toEqual([expect.stringContaining('are one machine, so a run can change only one of them: a, b')]);
});

test('a container is a host if the project names its version', async () => {
  const inventory = `a
b ansible_connection=community.docker.docker ansible_host=x ansible_docker_host=web ansible_user=app
c ansible_connection=podman`;
  expect((await load(inventory, { ansibleVersion: '2.17' })).hosts.map(({ container }) => container)).toEqual([
    undefined,
    { engine: 'docker', name: 'web', user: 'app' },
    { engine: 'podman', name: 'c' },
  ]);
  expect((await load(inventory)).hosts).toHaveLength(1);
});

test('a key that the schema declares as it is written stays, with a note', async () => {
  const folder = createRepository({ inventory: 'a', 'group_vars/all': 'own: { on: 1 }\nfree: { on: 1 }' });
  const schema = z.object({ own: z.strictObject({ on: z.number() }), free: z.looseObject({}) });
  const { hosts, notes } = await loadProject(folder, { schema });
  expect(hosts[0]?.vars).toEqual({ own: { on: 1 }, free: { true: 1 } });
  expect(notes).toEqual([expect.stringContaining('own.on: Ansible reads this key as true')]);
});

test('--show-vars says that no var is declared', async () => {
  expect(await formatVarsListing('a', await load('a ansible_connection=local'))).toMatch(/\n\n# no vars: [^\n]*$/);
});
