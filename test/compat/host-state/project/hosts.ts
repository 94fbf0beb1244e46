import { defineInventory, groupVars } from 'konverge';
import { z } from 'zod';

export const inventory = defineInventory({
  vars: groupVars('/srv/group_vars', z.looseObject({})),
  hosts: { here: { address: '127.0.0.1', local: true } },
  groups: { local: ['here'] },
});
