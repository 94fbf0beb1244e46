import { defineInventory, groupVars, secretString } from 'konverge';
import { z } from 'zod';

const vars = z.strictObject({
  greeting: z.string().default('hello'),
  password: secretString().optional(),
  token: secretString().optional(),
});

export const inventory = defineInventory({
  vars: groupVars('group_vars', vars),
  hosts: { here: { address: '127.0.0.1', local: true } },
  groups: { local: ['here'] },
});
