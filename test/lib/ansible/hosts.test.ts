import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { resolveLimit } from '../../../lib/cli/inventory.ts';
import { formatVarsListing } from '../../../lib/cli/listing.ts';
import { clearWarnings, onProjectNote } from '../../../lib/core/warning.ts';
import { createCluster, firstHost } from '../../../lib/inventory/cluster.ts';
import { assertConnectable } from '../../../lib/inventory/host-inventory.ts';
import { createRepository } from '../../support/ansible-repository.ts';
import { listFaults, loadProject } from './project.ts';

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

test('two names for one machine are two hosts', async () => {
  const { hosts, notes } = await load('a ansible_host=127.0.0.2\nb ansible_host=127.0.0.2');
  expect([hosts.length, notes]).toEqual([2, []]);
});

test('a playbook that takes the first host gets a note if the inventory names another one earlier', async () => {
  const { group } = createCluster<string, unknown>(await load('[db]\nd1\nw2\n[web]\nw1\nw2'));
  const notes: string[] = [];
  clearWarnings();
  onTestFinished(onProjectNote((text) => notes.push(text)));
  expect([group('web').hosts.length, firstHost(group('db')).name, notes]).toEqual([2, 'd1', []]);
  expect([firstHost(group('web')).name, group('web').first.hosts[0]?.name]).toEqual(['w1', 'w1']);
  expect(notes).toEqual([expect.stringMatching(/^the first host of web is w1, .* names w2 earlier/)]);
});

test.each([
  ['a ansible_user=deploy\n[all:vars]\nansible_ssh_user=root', 'root', 1],
  ['a ansible_ssh_user=deploy\n[all:vars]\nansible_user=root', 'deploy', 0],
  ['a ansible_user=root\n[all:vars]\nansible_ssh_user=root', 'root', 0],
  ['[g]\na ansible_user=deploy\n[g:vars]\nansible_ssh_user=root\n[all:vars]\nansible_user=ops', 'root', 1],
])('an alias that hides a more specific var is a probable mistake: %j', async (inventory, user, count) => {
  expect((await load(inventory)).hosts[0]?.ssh.user).toBe(user);
  const mistake = /ansible_user: is ignored, as in Ansible, because its alias ansible_ssh_user is set at/;
  expect(listFaults()).toEqual(Array.from({ length: count }, () => expect.stringMatching(mistake)));
});

const loadKeys = (yaml: string) => loadProject(createRepository({ inventory: 'a', 'group_vars/all': `map: ${yaml}` }));

test('a key that gets another name is a probable mistake', async () => {
  const { hosts } = await loadKeys("{ 8.10: a, NO: b, 'off': c, 80: d, true: e }");
  expect(hosts[0]?.vars['map']).toEqual({ '8.1': 'a', false: 'b', off: 'c', 80: 'd', true: 'e' });
  expect(listFaults()).toEqual([
    expect.stringContaining('map.8.10: this key is read as 8.1'),
    expect.stringContaining('map.NO: this key is read as false'),
  ]);
});

test.each(['{ 8.10: a, 8.1: b }', "{ 'false': a, no: b }", '[{ x: { yes: a, on: b } }]'])(
  'two keys with one name are refused: %s',
  async (yaml) => {
    await expect(loadKeys(yaml)).rejects.toThrow(/all:1:\d+ .*are both read as .*, so one entry would be lost/);
  },
);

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
