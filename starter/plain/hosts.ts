import { defineInventory, groupVars, z } from 'konverge';
import { baseVars } from './roles/base/index.ts';

/**
 * Your machines and their groups. 192.0.2.x are example addresses: konverge contacts no host until you replace them.
 * konverge logs in as root, or as ~/.ssh/config says. To change that for a host, add ssh: { user: 'admin' }, or the
 * keys host, port, identity and jump.
 */
export const inventory = defineInventory({
  // The vars of every host, and those that only a group has. Their values are in group_vars/ and host_vars/.
  vars: groupVars('group_vars', {
    all: z.strictObject({ base: baseVars }),
    web: z.strictObject({ webPackages: z.array(z.string()) }),
  }),
  hosts: {
    web1: { address: '192.0.2.31' },
    web2: { address: '192.0.2.32' },
    db1: { address: '192.0.2.41' },
  },
  groups: {
    web: ['web1', 'web2'],
    db: ['db1'],
  },
});
