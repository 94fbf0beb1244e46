import { expect, test } from 'vitest';
import { isSecret } from '../../../lib/core/secret.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { site } from '../../../playbooks/site.ts';
import { upgrade } from '../../../playbooks/upgrade.ts';
import { loadFixture } from '../../support/inventory.ts';
import { inventories } from '../inventories.ts';

const newerVersions = {
  kubernetes: '1.30.14',
  containerd: '1.7.34',
  runc: '1.3.6',
  cniPlugins: '1.5.1',
  crictl: '1.30.1',
  nerdctl: '1.7.7',
  buildkit: '0.31.2',
  calico: '3.29.7',
  etcd: '3.5.27',
};

/** Returns the serialized vars of each role of a playbook, for all hosts. */
async function collectRoleVars(playbook: Omit<typeof site, 'extend'>, versions: Readonly<Record<string, string>>) {
  const external = inventories['external etcd'];
  const overrides = [
    ...Object.entries(versions).map(([name, version]) => `versions.${name}=${version}`),
    'nerdctl.enabled=true',
    'buildkit.enabled=true',
    'backup.schedule=01:30',
  ];
  const loaded = await loadFixture({ ...external, overrides: await parseOverrides(overrides) });
  const roles = new Map<string, string>();
  for (const { hosts, steps } of playbook.build(createCluster(loaded, ['etcd']))) {
    for (const step of steps) {
      const vars = hosts.filter((host) => step.isFor(host)).map((host) => step.prepare(host, loaded.hosts).vars);
      const text = JSON.stringify(vars, (_, value) => (isSecret(value) ? '***' : value));
      roles.set(step.role, `${roles.get(step.role) ?? ''}${text}`);
    }
  }
  return roles;
}

/**
 * Roles that only check or only install. kubeadm-package, kubeadm-upgrade and kubelet-upgrade replace them in an
 * upgrade.
 */
const replacedRoles = [
  'preflight',
  'package-repos',
  'kube-packages',
  'kubeadm-init',
  'kubeadm-join',
  'control-plane-config',
  // These compare with what the installed kubeadm writes.
  'kubeadm-files',
  'kubelet-config',
  'control-plane-repair',
  'kubeadm-objects',
];

test('upgrade runs every site role whose vars depend on the versions, so site changes nothing afterwards', async () => {
  const [before, after] = [await collectRoleVars(site, {}), await collectRoleVars(site, newerVersions)];
  const versioned = [...before.keys()].filter((role) => before.get(role) !== after.get(role));
  const upgraded = await collectRoleVars(upgrade, newerVersions);
  expect(versioned.filter((role) => !upgraded.has(role) && !replacedRoles.includes(role))).toEqual([]);
  expect(versioned).toEqual(expect.arrayContaining(['etcd', 'etcd-client', 'containerd', 'backup-schedule']));
});
