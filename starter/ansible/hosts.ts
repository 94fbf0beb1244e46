import { fromAnsible, groupVars, z } from 'konverge';

// Hosts, groups and vars stay in Ansible's files: node_modules/konverge/docs/reference/inventory.md
export const inventory = fromAnsible('inventory', {
  repository: import.meta.dirname,
  // The version of ansible-core whose rules vars and templates follow.
  ansibleVersion: '2.20',
  // The groups that playbooks use, with their names in the inventory.
  groups: {},
  // The vars that ported roles read, for all hosts or for a group, such as http_port: z.number()
  vars: groupVars('group_vars', {
    all: z.strictObject({}),
  }),
});
