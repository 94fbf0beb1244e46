import { describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { roleVars } from '../../../cluster/role-vars.ts';
import { buildInitConfig, buildJoinConfig } from '../../../kube/kubeadm/config.ts';
import { patchesDir } from '../../../kube/kubeadm/patches.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { kubeadmJoinVars } from '../../../roles/kubeadm-join/vars.ts';
import { baseVars, fiveHosts, type InventoryFixture, loadFixture } from '../../support/inventory.ts';

async function load(fixture: InventoryFixture) {
  const inventory = await loadFixture(fixture);
  const host = (name: string) => {
    const found = inventory.hosts.find((entry) => entry.name === name);
    if (found === undefined) throw new Error(`no host ${name}`);
    return found;
  };
  return { vars: roleVars(createCluster(inventory, ['etcd']).group), host };
}

const kubelet = (fields: string): string => `kubeadm: { kubelet: { ${fields} } }\n`;

describe('kubelet fields of groups and hosts', () => {
  const fixture = {
    files: {
      'all.yaml': baseVars + kubelet('podPidsLimit: 4096, maxPods: 100, kubeReserved: { cpu: 100m }'),
      'control-plane.yaml': kubelet('kubeReserved: { memory: 1Gi }'),
      'workers.yaml': kubelet('maxPods: 200, serverTLSBootstrap: true'),
    },
    hosts: { ...fiveHosts, mn01: { address: '192.168.10.11', vars: { kubeadm: { kubelet: { eventBurst: 7 } } } } },
  };
  const shared = { podPidsLimit: 4096, kubeReserved: { cpu: '100m' } };

  test('init stores only what every node has, and patches its own copy', async () => {
    const { vars, host } = await load(fixture);
    const input = { settings: kubeadmJoinVars.parse(vars.kubeadmJoin(host('mn01'))), machine: host('mn01') };
    const [init, , config] = parseAllDocuments(buildInitConfig({ ...input, controlPlanes: [], token: 'a.b' }));
    expect(init?.toJS().patches).toEqual({ directory: patchesDir });
    const header = { apiVersion: expect.any(String), kind: 'KubeletConfiguration', cgroupDriver: 'systemd' };
    expect(config?.toJS()).toEqual({ ...header, ...shared });
    expect(buildInitConfig({ ...input, controlPlanes: [] })).not.toContain('patches');
  });

  test.each([
    ['mn02', { ...shared, maxPods: 100, kubeReserved: { cpu: '100m', memory: '1Gi' } }],
    ['wn01', { ...shared, maxPods: 200, serverTLSBootstrap: true }],
  ])('%s joins and upgrades with its own fields', async (name, fields) => {
    const { vars, host } = await load(fixture);
    const settings = kubeadmJoinVars.parse(vars.kubeadmJoin(host(name)));
    expect(buildJoinConfig({ settings, machine: host(name), token: 'a.b', caCertHash: '' })).toContain(patchesDir);
    for (const build of [vars.kubeadmJoin, vars.kubeadmUpgrade, vars.kubeletUpgrade, vars.kubeletConfig]) {
      expect(build(host(name)).kubelet).toEqual(fields);
    }
  });

  test('a control-plane node deletes from the cluster only the fields that another node lacks', async () => {
    const { vars, host } = await load(fixture);
    expect(vars.kubeletConfig(host('mn01')).unsharedKubelet).toEqual({
      eventBurst: 7,
      kubeReserved: { memory: '1Gi' },
    });
  });

  test('only nodes that request a serving certificate must get one', async () => {
    const { vars, host } = await load(fixture);
    const required = vars.kubeletServing(host('mn01')).nodes.filter((node) => node.required);
    expect(required.map(({ name }) => name)).toEqual(['wn01', 'wn02']);
  });
});

test.each([
  ['', false],
  [kubelet('failSwapOn: true'), false],
  [kubelet('failSwapOn: false'), true],
  ["kubeadm: { kubeletExtraArgs: { fail-swap-on: 'false' } }", true],
  ["kubeadm: { kubelet: { failSwapOn: false }, kubeletExtraArgs: { fail-swap-on: 'true' } }", false],
])('with %j for the workers, they keep swap: %s', async (text, keep) => {
  const { vars, host } = await load({ files: { 'workers.yaml': text } });
  expect([vars.swap(host('wn01')).keep, vars.swap(host('mn01')).keep]).toEqual([keep, false]);
});
