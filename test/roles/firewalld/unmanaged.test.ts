import { expect, test } from 'vitest';
import { planRole, resourceTitles } from '../../../entries/testing.ts';
import { firewalld } from '../../../roles/firewalld/index.ts';

test.each(['debian', 'rhel'] as const)('the mode unmanaged touches nothing on %s', async (family) => {
  const plan = async (mode: 'off' | 'unmanaged') => resourceTitles(await planRole(firewalld({ mode }), { family }));
  expect(await plan('off')).not.toEqual([]);
  expect(await plan('unmanaged')).toEqual([]);
});
