import { readdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { ansibleModule, ansibleRole, ansibleTask } from '../../../../entries/ansible.ts';
import { tasks } from '../../../../lib/index.ts';
import { ansibleVersions } from '../../../support/ansible.ts';
import { createProject } from './project.ts';

// The workspace has an inventory.json too, with the decrypted vars.
const files = {
  'hosts.ts': `import { defineInventory, groupVars, z } from 'konverge';
const hosts = { here: { address: '127.0.0.1', local: true, become: { method: 'none' } } };
export const inventory = defineInventory({ hosts, groups: {}, vars: groupVars('group_vars', z.strictObject({})) });`,
  'group_vars/all.yaml': '{}',
  'files/inventory.json': 'of the project',
  'lookup/shop.yml': 'port: 80',
  'templates/paths.j2': `{{ lookup('file', 'inventory.json') }}
{{ (ansible_search_path + [playbook_dir, inventory_dir, inventory_file | dirname]) | select | unique | sort | join(' ') }}`,
  'roles/shop/tasks/main.yml': '- template: { src: paths.j2, dest: OUT/role }',
};

describe.each(ansibleVersions)('ansible-core %s', (version) => {
  it("finds the project's files and directories, and never those of the workspace", async () => {
    const { run, read, out, folder } = createProject(files, version);
    const role = tasks('app', async ({ ensure, note }) => {
      const [included] = await ensure(
        ansibleTask('include_vars', { dir: 'lookup', ignore_unknown_extensions: true }),
        ansibleTask('template', { src: 'paths.j2', dest: `${out}/task` }),
        ansibleTask('copy', { src: './', dest: `${out}/all/` }),
      );
      if (included.out !== undefined) note(JSON.stringify(included.out['ansible_facts']));
    });
    const module = ansibleModule('template', { src: 'paths.j2', dest: `${out}/module` });
    const { errors, notes } = await run([role, module, ansibleRole('shop')]);
    expect(errors).toEqual({});
    expect(notes('here')).toEqual(['{"port":80}']);
    expect(readdirSync(`${out}/all`)).toEqual(['inventory.json']);
    for (const step of ['task', 'module', 'role']) {
      const [content, paths = ''] = read(step).split('\n');
      const outside = paths.split(' ').filter((path) => !path.startsWith(folder));
      expect({ step, content, outside }).toEqual({ step, content: 'of the project', outside: [] });
    }
  });
});
