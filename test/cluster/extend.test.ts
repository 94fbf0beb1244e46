import { expect, test } from 'vitest';
import { chrony, swap } from '../../entries/roles.ts';
import type { inventory } from '../../hosts.ts';
import { createCluster } from '../../lib/inventory/index.ts';
import { play } from '../../lib/play/play.ts';
import { removeCommand } from '../../playbooks/remove.ts';
import { site } from '../../playbooks/site.ts';
import { upgrade } from '../../playbooks/upgrade.ts';
import { baseVars, fiveHosts, loadFixture } from '../support/inventory.ts';

type Book = Pick<typeof site, 'build'>;

/** Lists the tags of the added plays and roles, and the names of the given built-in roles, in order. */
async function listOrder(book: Book, roles: readonly string[]): Promise<string> {
  const plays = book.build(createCluster(await loadFixture(), ['etcd']));
  const tags = plays.flatMap(({ options, steps }) => [...(options.tags ?? []), ...steps.flatMap((step) => step.tags)]);
  return tags.filter((tag) => /^(before|after)-/.test(tag) || roles.includes(tag)).join(' ');
}

test('the points of site are where the manual says', async () => {
  const extended = site.extend<typeof inventory>(({ all }) => ({
    afterCluster: [play('c', all, [])],
    beforeKubernetes: [play('b', all, [])],
    beforePreflight: [play('a', all, [])],
  }));
  expect(await listOrder(extended, ['preflight', chrony.role, 'etcd', 'containerd', 'verify'])).toBe(
    // Both steps check-downloads have the tag preflight.
    'before-preflight preflight preflight preflight preflight chrony before-kubernetes etcd containerd verify after-cluster',
  );
});

test('the points of upgrade are where the manual says', async () => {
  const extended = upgrade.extend<typeof inventory>(({ all }) => ({
    beforeUpgrade: [play('a', all, [])],
    beforeNode: [swap({})],
    afterNode: [swap({})],
    afterUpgrade: [play('b', all, [])],
  }));
  const node = 'before-node node-drained kubelet-upgrade after-node';
  expect(await listOrder(extended, ['backup', 'kubeadm-package', 'node-drained', 'kubelet-upgrade', 'verify'])).toBe(
    `backup before-upgrade kubeadm-package ${node} ${node} verify verify after-upgrade`,
  );
});

test.each([
  ['', '192.168.10.50', true],
  ['nonClusterHosts: configure', '192.168.10.50', true],
  ['nonClusterHosts: ignore', '10.9.9.9', false],
  ['nonClusterHosts: ignore\nmirror: http://192.168.10.50:5080', '192.168.10.50', true],
])('with %j, a host at %s outside the groups is configured: %s', async (setting, address, isConfigured) => {
  const hosts = { ...fiveHosts, db1: { address }, old: { address: '192.168.10.44', state: 'leaving' } } as const;
  const groups = { controlPlane: ['mn01', 'mn02', 'mn03'], workers: ['wn01', 'wn02', 'old'] };
  const loaded = await loadFixture({ hosts, groups, files: { 'all.yaml': `${baseVars}${setting}\n` } });
  for (const book of [site, removeCommand.book({})]) {
    const targets = book.build(createCluster(loaded, ['etcd'])).flatMap((built) => built.hosts);
    expect(targets.some(({ name }) => name === 'db1')).toBe(isConfigured);
  }
});
