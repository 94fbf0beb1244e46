import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { inventory } from '../../../hosts.ts';
import { collectCredentials } from '../../../lib/cli/credentials.ts';
import { loadInventory } from '../../../lib/inventory/load.ts';
import { inventory as starter } from '../../../starter/cluster/hosts.ts';

const root = resolve(import.meta.dirname, '../../..');
const loadHosts = async () => [
  ...(await loadInventory(inventory, { file: join(root, 'hosts.ts'), cwd: root, env: {} })).hosts,
  ...(await loadInventory(starter, { file: join(root, 'starter/cluster/hosts.ts'), cwd: root, env: {} })).hosts,
];

// collectCredentials runs before any connection is opened, and opens none itself.
const prompter = { isInteractive: () => false, ask: () => Promise.reject(new Error('unexpected prompt')) };
const check = (hosts: Awaited<ReturnType<typeof loadHosts>>) =>
  collectCredentials(hosts, new Set(), { askPass: false, askBecomePass: false }, prompter);

test('every host of the example and of the starter is refused', async () => {
  const hosts = await loadHosts();
  expect(hosts).toHaveLength(10);
  for (const host of hosts) await expect(check([host])).rejects.toThrow(`${host.name} ${host.address}`);
});

test('other hosts in 192.0.2.0/24 are accepted', async () => {
  const hosts = (await loadHosts()).flatMap((host) => [
    { ...host, name: `lab-${host.name}` },
    { ...host, address: '192.0.2.77' },
  ]);
  expect((await check(hosts)).hosts).toEqual(hosts);
});
