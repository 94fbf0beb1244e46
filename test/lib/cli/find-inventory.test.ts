import { join } from 'node:path';
import { expect, test } from 'vitest';
import { importInventory } from '../../../lib/cli/find-inventory.ts';
import { createRepository } from '../../support/ansible-repository.ts';

test.each([
  ['inventory = { hosts: {}, groups: {} }', /has no vars$/, "add vars: groupVars('group_vars'"],
  ['inventory = { hosts: {} }', /has no vars and no groups$/, 'and groups: {} to defineInventory'],
  ['inventory = {}', /does not export an inventory$/, 'export const inventory'],
  ['other = 1', /does not export an inventory$/, 'export const inventory'],
])('an inventory module with %s is refused with what it lacks', async (text, message, fix) => {
  const folder = createRepository({ 'hosts.mjs': `export const ${text};` });
  await expect(importInventory(join(folder, 'hosts.mjs'), 'site.ts')).rejects.toMatchObject({
    message: expect.stringMatching(message),
    details: { fix: expect.stringContaining(fix) },
  });
});
