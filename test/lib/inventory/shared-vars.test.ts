import { expect, test } from 'vitest';
import { z } from 'zod';
import { defineInventory, groupVars } from '../../../lib/inventory/define.ts';
import { createInventoryFolder, loadFromFolder } from '../../support/inventory.ts';

test('hosts share parsed vars only if their groups and host vars are equal', async () => {
  const inRack = (i: number, rack: string) => ({ address: `10.0.0.${i}`, vars: { rack } });
  const definition = defineInventory({
    vars: groupVars('group_vars', z.strictObject({ rack: z.string().default('none'), size: z.number() })),
    hosts: { a: inRack(1, 'x'), b: inRack(2, 'x'), c: inRack(3, 'y'), d: inRack(4, 'y'), e: { address: '10.0.0.5' } },
    groups: { big: ['d'] },
  });
  const { hosts } = await loadFromFolder(
    createInventoryFolder({ 'all.yaml': 'size: 1\n', 'big.yaml': 'size: 2\n' }),
    definition,
  );
  expect(hosts.map(({ vars }) => `${vars.rack} ${vars.size}`)).toEqual(['x 1', 'x 1', 'y 1', 'y 2', 'none 1']);
  expect(hosts[1]?.vars).toBe(hosts[0]?.vars);
});
