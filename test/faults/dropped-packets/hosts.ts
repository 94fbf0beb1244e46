import { defineInventory, groupVars, z } from 'konverge';
import { hostEntry } from '../../lab/host-entry.ts';

const { address, ssh } = hostEntry('en15');
const login = z
  .object({ transport: z.enum(['node-ssh', 'openssh']), user: z.string() })
  .parse(JSON.parse(process.env['KONVERGE_TEST_LOGIN'] ?? '{}'));

export const inventory = defineInventory({
  vars: groupVars('group_vars', z.strictObject({})),
  hosts: { en15: { address, ssh: { ...ssh, ...login } } },
  groups: {},
});
