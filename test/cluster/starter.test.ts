import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { defaultKubernetes } from '../../kube/releases/index.ts';
import { loadInventory } from '../../lib/inventory/load.ts';
import { inventory } from '../../starter/cluster/hosts.ts';
import { root } from '../architecture/imports.ts';

const file = join(root, 'starter/cluster/hosts.ts');

test('the starter inventory is valid without environment variables', async () => {
  const loaded = await loadInventory(inventory, { file, cwd: root, env: {} });
  expect(loaded.notes).toEqual([]);
  expect(loaded.hosts.map(({ name }) => name)).toEqual(['cp1', 'cp2', 'cp3', 'worker1', 'worker2']);
});

test('the starter selects the version that the catalogue has for a new cluster', () => {
  const text = readFileSync(join(root, 'starter/cluster/group_vars/all.yaml'), 'utf8');
  expect(text).toContain(`kubernetes: "${defaultKubernetes}"`);
});
