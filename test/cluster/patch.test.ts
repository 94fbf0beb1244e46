import { expect, test } from 'vitest';
import { createCluster } from '../../lib/inventory/index.ts';
import { patch } from '../../playbooks/patch.ts';
import { fiveHosts, type InventoryFixture, loadFixture } from '../support/inventory.ts';

/** Returns the hosts and the options of each play that patches, and the vars of its first host. */
async function listPlays(fixture: InventoryFixture, settings: string) {
  const files = { 'all.yaml': `versions: { kubernetes: '1.34.3' }\n${settings}\n` };
  const inventory = await loadFixture({ ...fixture, files });
  return patch.build(createCluster(inventory, ['etcd', 'workers'])).flatMap(({ title, hosts, steps, options }) => {
    const [first] = hosts;
    if (!title.startsWith('Patch') || first === undefined) return [];
    const { vars } = steps[0]?.prepare(first, inventory.hosts) ?? {};
    return [{ hosts: hosts.map(({ name }) => name).join(' '), ...options, vars }];
  });
}

const oneAtATime = { serial: 1, anyErrorsFatal: true };

test('control-plane nodes go one at a time, and workers in batches', async () => {
  const settings = 'drain: { batch: 2, seconds: 30 }\npatch: { exclude: [nvidia-*] }';
  expect(await listPlays({}, settings)).toMatchObject([
    { hosts: 'mn01 mn02 mn03', ...oneAtATime },
    { hosts: 'wn01 wn02', serial: 2, anyErrorsFatal: true, vars: { exclude: ['nvidia-*'], drainSeconds: 30 } },
  ]);
});

test('a host with several duties is patched once, and never in a batch if it is an etcd member', async () => {
  const groups = { controlPlane: ['mn01', 'mn02'], etcd: ['mn02', 'mn03', 'wn01'], workers: ['mn01', 'wn01', 'wn02'] };
  expect(await listPlays({ hosts: fiveHosts, groups }, 'cluster: { etcd: external }')).toMatchObject([
    { hosts: 'mn03 wn01', ...oneAtATime },
    { hosts: 'mn01 mn02', ...oneAtATime },
    { hosts: 'wn02' },
  ]);
});
