import { defineInventory, groupVars, z } from 'konverge';
import { adminsVars } from './roles/admins/index.ts';
import { databaseVars, passwordsVars } from './roles/database/index.ts';
import { shopVars } from './roles/shop/index.ts';
import { sshdVars } from './roles/sshd/index.ts';

export const inventory = defineInventory({
  vars: groupVars('group_vars', {
    all: z.strictObject({ admins: adminsVars, sshd: sshdVars, passwords: passwordsVars }),
    web: z.strictObject({ shop: shopVars }),
    db: databaseVars,
  }),
  hosts: {
    web1: { address: '192.0.2.31' },
    web2: { address: '192.0.2.32' },
    db1: { address: '192.0.2.41' },
  },
  groups: { web: ['web1', 'web2'], db: ['db1'] },
});
