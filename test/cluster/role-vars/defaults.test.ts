import { expect, test } from 'vitest';
import { roleVars } from '../../../entries/cluster.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { baseVars, loadFixture } from '../../support/inventory.ts';

test.each([
  ['{}', false],
  ['{ deleteUnmanagedPods: true }', true],
])('drain: %s gives the upgrade roles deleteUnmanagedPods %s', async (drain, deleteUnmanagedPods) => {
  const inventory = await loadFixture({ files: { 'all.yaml': `${baseVars}drain: ${drain}\n` } });
  const vars = roleVars(createCluster(inventory, ['etcd']).group);
  const [first] = inventory.hosts.map((host) => [vars.nodeDrained(host), vars.upgradePreflight(host)]);
  expect(first).toMatchObject([{ deleteUnmanagedPods }, { deleteUnmanagedPods }]);
});

test.each([
  ['', []],
  ['kernelModules: [overlay, br_netfilter, nf_conntrack]\n', ['overlay', 'br_netfilter', 'nf_conntrack']],
])('with %j, playbooks read three kernel modules, and site gives an etcd host %j', async (text, onEtcd) => {
  const files = { 'all.yaml': baseVars.replace('cluster:\n', 'cluster:\n  etcd: external\n') + text };
  const groups = { controlPlane: ['mn01', 'mn02', 'mn03'], workers: ['wn01'], etcd: ['wn02'] };
  const { group } = createCluster(await loadFixture({ files, groups }));
  const { hosts } = group('etcd');
  expect(hosts.map(({ vars }) => vars.kernelModules)).toEqual([['overlay', 'br_netfilter', 'nf_conntrack']]);
  expect(hosts.map((host) => roleVars(group).sysctl(host).modules)).toEqual([onEtcd]);
});
