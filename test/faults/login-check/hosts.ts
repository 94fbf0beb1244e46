import { defineInventory, groupVars, z } from 'konverge';
import { readScenario } from './scenario.ts';

const { address, ssh, timeoutMultiplier } = readScenario();

export const inventory = defineInventory({
  vars: groupVars('group_vars', z.strictObject({})),
  hosts: { server: { address, ssh, timeoutMultiplier } },
  groups: {},
});
