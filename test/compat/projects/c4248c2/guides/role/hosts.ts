import { defineInventory, groupVars, z } from 'konverge';
import { journaldVars } from './roles/journald/index.ts';

export const inventory = defineInventory({
  vars: groupVars('group_vars', z.strictObject({ journal: journaldVars })),
  hosts: {
    web1: { address: '10.0.0.11' },
    web2: { address: '10.0.0.12', ssh: { user: 'admin' } },
    db1: { address: '10.0.0.21', vars: { journal: { maxUse: '4G' } } },
  },
  groups: { web: ['web1', 'web2'], db: ['db1'] },
});
