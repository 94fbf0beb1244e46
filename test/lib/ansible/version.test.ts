import { expect, test } from 'vitest';
import { z } from 'zod';
import { detectAnsibleInventory, fromAnsible } from '../../../lib/ansible/from-ansible.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { createRepository, vaultFiles, vaultValue } from '../../support/ansible-repository.ts';
import { loadProject } from './project.ts';

const files = {
  ...vaultFiles,
  'inventory/a': 'a',
  'inventory/b.ini': 'b',
  'group_vars/all': `same: "a{{ 1 }}"\nport: "{{ 80 + 1 }}"\nhidden: ${vaultValue('[12345678]')}\nderived: "{{ hidden | trim }}"`,
};
const schema = z.object({ same: z.string(), port: z.unknown(), derived: z.unknown() });

test.each([
  [{}, ['a'], '81'],
  [{ ansibleVersion: '2.18.4' }, ['a'], '81'],
  [{ ansibleVersion: '2.19' }, ['a', 'b'], 81],
  [{ ansibleVersion: '2.21.0rc1' }, ['a', 'b'], 81],
])('%j selects the rules', async (options, names, port) => {
  const { hosts } = await loadProject(createRepository(files), { ...options, schema });
  expect(hosts.map(({ name, vars }) => [name, vars['port']])).toEqual(names.map((name) => [name, port]));
});

test.each(['12', 'latest', '2', 2.2])('the version %j is refused', async (version) => {
  const options = JSON.parse(JSON.stringify({ ansibleVersion: version }));
  await expect(loadProject(createRepository(files), options)).rejects.toThrow('is not a version of ansible-core');
});

test('--inventory keeps the version', () => {
  const repository = createRepository(files);
  const vars = groupVars('group_vars', schema);
  const project = fromAnsible('inventory/a', { repository, ansibleVersion: '2.20', groups: {}, vars });
  expect(Object.keys(detectAnsibleInventory(`${repository}/inventory`, project).hosts)).toEqual(['a', 'b']);
});

test('a version with other rules gets a note for each difference, without values', async () => {
  const { source } = await loadProject(createRepository(files), { schema });
  expect(source?.compareWithAnsible?.('2.18.1')).toEqual([]);
  const notes = source?.compareWithAnsible?.('2.20.3') ?? [];
  expect(notes).toEqual([
    expect.stringMatching(/all:2:1 {2}port: ansible-core 2\.20\.3.* another value.*\n.*ansibleVersion: '2\.20'/),
    expect.stringContaining('all:4:1  derived: '),
    expect.stringContaining('has other hosts, groups or connection settings: b'),
  ]);
  expect(notes.join()).not.toContain('12345678');
});
