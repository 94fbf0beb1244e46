/* evidence
needs: own hosts
keepsDefaultCluster: true
covers:
  [commands/change-nodes, commands/rotate-ca, kube/certificates, playbooks/change-nodes.ts,
   playbooks/rotate-ca.ts, roles/keepalived, roles/restore]
proves:
  Changes in place with dual stack, and a new virtual IP: cluster with stubs
  Maintenance between the stages of rotate-ca: cluster with stubs
*/

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { expectConverged, expectWorkingCluster, kubectlIn, resetHosts, run, statusOf } from '../e2e/cluster.ts';
import { listBoots, ssh } from '../e2e/site.ts';
import { hostsOf, ipv6AddressIn, type Shape } from '../lab/shape.ts';
import { confirmed, moveHosts, readAdmin, refusalOf, statusWith } from './in-place.ts';

const directory = mkdtempSync(join(tmpdir(), 'konverge-backups-'));
afterAll(() => rmSync(directory, { recursive: true }));

const varsWith = (vip: string) => ({
  backup: { directory },
  cluster: {
    podSubnet: ['10.244.0.0/16', 'fd00:10:244::/56'],
    serviceSubnet: ['10.96.0.0/16', 'fd00:10:96::/112'],
    endpoint: { vip, name: 'api.lab.internal' },
  },
});
const pair: Shape = { controlPlane: ['xn01'], workers: ['xn01', 'xn02'], ipv6: true, vars: varsWith('10.77.0.241') };
const three: Shape = { ...pair, workers: ['xn01', 'xn02', 'xn03'] };
const kubectl = (args: string): string => kubectlIn(pair, args.split(' '));

function setIpv6Addresses(shape: Shape): void {
  for (const name of hostsOf(shape)) {
    ssh(name, `ip address add ${ipv6AddressIn(shape, name)}/64 dev eth0 nodad`);
    ssh(name, `ip address delete ${ipv6AddressIn(pair, name)}/64 dev eth0`);
  }
}

function expectAddresses(shape: Shape, addresses: string): void {
  expect(kubectl('get nodes -o jsonpath={.items[*].status.addresses[?(@.type=="InternalIP")].address}')).toBe(
    addresses,
  );
  for (const family of ['IPv4', 'IPv6'] as const) expectWorkingCluster(shape, { from: 'xn02', to: 'xn01', family });
  expectConverged(shape);
}

it('restore, defrag, patch and remove work between the stages of rotate-ca', () => {
  resetHosts(three);
  run(three, 'site');
  ssh('xn01', 'cat >old-admin.pem', readAdmin('xn01').client);
  run(three, 'backup');
  kubectl('create configmap after-backup');
  run(three, 'rotate-ca', ...confirmed);
  run(three, 'restore', '--from', statusOf(three).status.backup?.file ?? '', ...confirmed);
  expect(kubectl('get configmap after-backup --ignore-not-found')).toBe('');
  run(three, 'defrag');
  run(three, 'patch', '--limit', 'xn02', '-e', JSON.stringify({ patch: { rebootOnce: 'test', exclude: ['*'] } }));
  expect(listBoots('xn02')).toHaveLength(2);
  run({ ...three, leaving: ['xn03'] }, 'remove', '--yes', 'xn03');
  run(pair, 'backup');
  expect(statusOf(pair).findings.join()).toContain('waits for its last stage');
});

it('the last stage then rejects the old admin', () => {
  run(pair, 'rotate-ca', '--finish', ...confirmed);
  expect(statusWith('xn01', '--cert /run/input', ssh('xn01', 'cat old-admin.pem'))).toBe('401');
  expectAddresses(pair, '10.77.0.41 fd00:77::41 10.77.0.42 fd00:77::42');
});

it('the nodes change only their IPv6 addresses', () => {
  const moved: Shape = { ...pair, movedIpv6: ['xn01', 'xn02'] };
  setIpv6Addresses(moved);
  expect(refusalOf(moved, 'site')).toContain('run npx konverge change-nodes');
  run(moved, 'change-nodes', ...confirmed);
  expectAddresses(moved, '10.77.0.41 fd00:77::48 10.77.0.42 fd00:77::49');
});

it('the cluster comes back after all addresses and the virtual IP changed while it was off', async () => {
  // A host boots with its first IPv6 address.
  const moved: Shape = { ...pair, moved: ['xn01', 'xn02'], vars: varsWith('10.77.0.242') };
  await moveHosts(moved);
  run(moved, 'change-nodes', ...confirmed);
  expect(ssh('xn01', 'ip -o address show eth0').match(/10\.77\.0\.24\d/g)).toEqual(['10.77.0.242']);
  expectAddresses(moved, '10.77.0.48 fd00:77::41 10.77.0.49 fd00:77::42');
});
