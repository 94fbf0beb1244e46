import { defineInventory, groupVars, z } from 'konverge';

export const inventory = defineInventory({
  vars: groupVars('group_vars', z.strictObject({ dir: z.string(), port: z.int() })),
  // This machine, without SSH and without sudo.
  hosts: { laptop: { address: '127.0.0.1', local: true, become: { method: 'none' } } },
  groups: {},
});
