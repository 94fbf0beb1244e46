import { join } from 'node:path';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { fromAnsible } from '../../../lib/ansible/from-ansible.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { loadInventoryOfRun } from '../../../lib/inventory/load.ts';
import { createInventoryFolder } from '../../support/inventory.ts';
import { listFaults } from './project.ts';

async function load(hostVars: string, isRepository = false) {
  const folder = createInventoryFolder({ '/inventory/hosts.yml': `web:\n  hosts:\n    h1:\n      ${hostVars}\n` });
  const vars = groupVars('group_vars', z.strictObject({ text: z.string().default('') }));
  const options = { groups: { web: 'web' }, vars, ...(isRepository && { repository: folder }) };
  const { hosts, notes } = await loadInventoryOfRun(fromAnsible(join(folder, 'inventory/hosts.yml'), options), {
    file: join(folder, 'hosts.ts'),
  });
  return { host: hosts[0], notes: notes.join('\n'), mistakes: listFaults() };
}

test.each([
  ['"a{#b#}c"', 'a{#b#}c', 'is used as it is written'],
  ['"x7{#Q$#}9"', 'x7{#Q$#}9', 'is used as it is written'],
  ['"echo ${#list} ${#}"', 'echo ${#list} ${#}', 'is used as it is written'],
  ['"a{# comment #}c"', 'ac', 'is removed as in Ansible'],
  ['"a {#- comment -#} c"', 'ac', 'is removed as in Ansible'],
])('without repository, %s is %j, as a probable mistake', async (yaml, text, note) => {
  const { host, mistakes } = await load(`text: ${yaml}`);
  expect(host?.vars.text).toBe(text);
  expect(mistakes).toEqual([expect.stringMatching(new RegExp(`hosts.yml:4:\\d+: .*${note}`))]);
});

test.each([
  ['"a{#b#}c"', true, 'ac'],
  ['!unsafe "a{# b #}c"', false, 'a{# b #}c'],
  ['"{#FSNAME}"', false, '{#FSNAME}'],
  ['"{{ 1 }}{#b#}c"', false, '1c'],
])("%s with repository: %s has Ansible's value and no note", async (yaml, isRepository, text) => {
  expect(await load(`text: ${yaml}`, isRepository)).toMatchObject({
    host: { vars: { text } },
    notes: '',
    mistakes: [],
  });
});

test.each([
  ['-o ForwardAgent=yes', true],
  ['-A', true],
  ['-o ForwardAgent=no', false],
])('%s sets forwardAgent to %s, and forwarding gets a note', async (args, forwardAgent) => {
  const { host, notes } = await load(`ansible_ssh_common_args: ${args}`);
  expect(host?.ssh).toEqual({ forwardAgent });
  expect(/forward your agent.*h1/.test(notes)).toBe(forwardAgent);
});
