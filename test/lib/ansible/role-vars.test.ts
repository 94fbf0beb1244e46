import { expect, test } from 'vitest';
import { z } from 'zod';
import { roleVars } from '../../../lib/ansible/role-vars.ts';
import { resetProcessRun } from '../../../lib/core/run.ts';
import { defineRole } from '../../../lib/index.ts';
import { createRepository, vaultFiles, vaultValue } from '../../support/ansible-repository.ts';
import { listFaults, loadProject } from './project.ts';

const cache = z.object({ port: z.number().default(6379), url: z.coerce.string().optional() });

async function load(yaml: string, options: Parameters<typeof loadProject>[1] = {}) {
  const folder = createRepository({ ...vaultFiles, inventory: '[web]\nw1\n[db]\nd1', 'group_vars/all': yaml });
  const loaded = await loadProject(folder, {
    schema: z.strictObject({}),
    roleVars: [{ schema: cache, hosts: 'all:!db' }],
    ...options,
  });
  const varsOn = (name: string) =>
    loaded.hosts.filter((host) => host.name === name).map((host) => cache.parse(roleVars(cache)(host)))[0];
  return { ...loaded, varsOn };
}

test('a role and the schema of all hosts keep their own defaults', async () => {
  const schema = z.strictObject({ port: z.number().default(8080), url: z.string() });
  const { hosts, varsOn } = await load('url: "x:{{ port }}"', { schema });
  expect([hosts[0]?.vars, varsOn('w1')]).toEqual([
    { port: 8080, url: 'x:8080' },
    { port: 6379, url: 'x:6379' },
  ]);
});

test('-e sets the vars of a role, and --show-vars and plans have them', async () => {
  const { varsOn, notes, showVars, givenVars } = await load('url: "x:{{ port }}"', { extra: ['port=1'] });
  const vars = { url: 'x:1', port: 1 };
  expect([varsOn('w1'), givenVars?.('w1'), givenVars?.('d1'), notes]).toEqual([vars, vars, {}, []]);
  expect(showVars('w1')).toContainEqual(expect.objectContaining({ path: 'url', value: '"x:1"' }));
});

test.each([
  ['url: "{{ missing }}"', 'w1', /all:1:1 +url: cannot be evaluated/, /./],
  ['port: [1]', 'w1', /all:1:1 +port: expected/, /^if the value works with Ansible, change the role's schema/],
  [`url: ${vaultValue('private-text')}`, 'w1', /url: .*encrypted/, /./],
  ['port: 1', 'd1', /does not declare/, /roleVars/],
])('case %# loads, and fails only the step', async (yaml, host, message, fix) => {
  const { varsOn } = await load(yaml);
  expect(() => varsOn(host)).toThrow(
    expect.objectContaining({
      message: expect.stringMatching(message),
      details: expect.objectContaining({ fix: expect.stringMatching(fix) }),
    }),
  );
});

test('the other vars of the inventory are no unknown vars of the role', async () => {
  resetProcessRun();
  const { hosts } = await load('port: 1\nmotd: hello\nother: 2', { schema: z.strictObject({ motd: z.string() }) });
  const step = defineRole({ name: 'cache', vars: cache, run: async () => undefined }).for(roleVars(cache));
  const prepared = hosts.filter(({ name }) => name === 'w1').map((host) => step.prepare(host, hosts).vars);
  expect([prepared, listFaults()]).toEqual([[{ port: 1 }], []]);
});
