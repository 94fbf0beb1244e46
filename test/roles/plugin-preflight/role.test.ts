import { expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { addonRecordsProbe } from '../../../kube/addons/record.ts';
import { calicoManifestPath } from '../../../kube/calico/network.ts';
import { ciliumIpamProbe, type DesiredPlugin, workloadsProbe } from '../../../kube/network/running-plugin.ts';
import { pluginPreflight } from '../../../roles/plugin-preflight/index.ts';
import { apiServerOn, inventory, kubeadmStateOutput, runsProbe } from '../../support/kubernetes-hosts.ts';

interface Cluster {
  readonly workloads?: string;
  readonly records?: string;
  readonly ipam?: string;
}

const record = (name: string, fields: object): string =>
  `${name} ${JSON.stringify({ schema: 1, objects: [], ...fields })}\n`;
const calico = 'calico-node|kube-system|/||calico/node:v3.31.7\nkube-proxy|kube-system|/||kube-proxy\n';
const ciliumByHand = 'cilium|kube-system|kube-system/cilium||quay.io/cilium/cilium:v1.18.12@sha256:0\n';

const clusters = {
  'no plugin': { workloads: 'kube-proxy|kube-system|/||kube-proxy\n', records: record('network-tools', {}) },
  'Calico without a record': { workloads: `${calicoManifestPath}\n${calico}` },
  'Calico by hand': { workloads: calico },
  'Calico of an operator': { workloads: 'calico-node|calico-system|/||calico/node:v3.31.7\n' },
  'flannel in kube-system': { workloads: 'kube-flannel|kube-system|/||flannel:v0.28.9\n' },
  'Cilium by hand': { workloads: ciliumByHand, ipam: 'cluster-pool' },
  cilium: {
    workloads: ciliumByHand,
    records: record('network-cilium', {
      namespace: 'kube-system',
      release: 'cilium',
      preset: { version: '1.18.12', checksums: [] },
    }),
    ipam: 'kubernetes',
  },
  flannel: {
    workloads: 'kube-flannel-ds|kube-flannel|/|vxlan|flannel:v0.28.9\n',
    records: record('network-flannel', {}),
  },
  'an unfinished flannel': { records: record('network-flannel', {}) },
  'an unknown chart': { records: record('network-chart', { namespace: 'net', release: 'mesh' }) },
  'an unknown manifest': { workloads: '/etc/kubernetes/konverge/network.yaml\nmesh|net|/||mesh\n' },
} satisfies Record<string, Cluster>;

const cilium = { plugin: 'cilium', release: 'kube-system/cilium' };
const chart = (release: string, adopt = false) => ({ plugin: 'chart', release, adopt });
const manifest = (source: { text: string } | { url: string }) => ({ plugin: 'manifest', manifest: source });

async function verdict(
  { workloads = '', records = '', ipam = '' }: Cluster,
  desired: DesiredPlugin,
  node: string,
): Promise<string> {
  const hosts = fakeHosts({
    hosts: inventory,
    answer(_, script) {
      if (runsProbe(script, workloadsProbe(apiServerOn('mn01')))) return workloads;
      if (runsProbe(script, ciliumIpamProbe(apiServerOn('mn01')))) return ipam;
      return runsProbe(script, addonRecordsProbe) ? records : node;
    },
  });
  return hosts.run(pluginPreflight(desired), 'wn01').then(
    () => 'passes',
    (error: Error & { code: string }) => `${error.code}: ${error.message}`,
  );
}

test.each<[keyof typeof clusters, DesiredPlugin, string]>([
  ['no plugin', cilium, 'passes'],
  ['Calico of an operator', { plugin: 'calico' }, 'a second copy'],
  ['flannel in kube-system', { plugin: 'flannel' }, 'a second copy'],
  ['Calico without a record', cilium, 'has calico'],
  ['Calico without a record', { plugin: 'flannel' }, 'has calico'],
  ['Calico without a record', chart('net/mesh'), 'has calico'],
  ['Calico without a record', manifest({ text: 'name: kube-flannel-ds' }), 'has calico'],
  ['Calico without a record', manifest({ text: 'name: calico-node' }), 'passes'],
  ['Calico without a record', manifest({ url: 'https://files.test/net.yaml' }), 'has calico'],
  ['Calico by hand', manifest({ url: 'https://files.test/net.yaml' }), 'passes'],
  ['Calico by hand', manifest({ url: 'https://files.test/flannel.yaml' }), 'has calico'],
  ['Calico by hand', chart('tigera/tigera-operator', true), 'passes'],
  ['Cilium by hand', cilium, 'passes'],
  ['Cilium by hand', { plugin: 'calico' }, 'has cilium'],
  ['cilium', chart('kube-system/cilium'), 'passes'],
  ['cilium', { ...cilium, version: '1.19.6' }, 'passes'],
  ['cilium', { ...cilium, version: '1.20.0' }, 'cannot move to 1.20.0'],
  ['cilium', { ...cilium, version: '1.20.0', keepsVersion: true, ipam: 'kubernetes' }, 'passes'],
  ['cilium', { ...cilium, ipam: 'multi-pool' }, 'from kubernetes to multi-pool'],
  ['Cilium by hand', { ...cilium, version: '1.19.6', keepsVersion: true }, 'has cilium 1.18.12 from another'],
  ['Cilium by hand', { ...cilium, version: '1.18.12', keepsVersion: true, ipam: 'cluster-pool' }, 'passes'],
  ['Cilium by hand', { ...cilium, ipam: 'kubernetes' }, 'from cluster-pool to kubernetes'],
  ['no plugin', { ...cilium, version: '1.19.6', keepsVersion: true, ipam: 'kubernetes' }, 'passes'],
  ['cilium', { plugin: 'kube-router' }, 'has cilium'],
  ['flannel', { plugin: 'flannel', backend: 'vxlan' }, 'passes'],
  ['flannel', { plugin: 'flannel', backend: 'host-gw' }, 'from vxlan to host-gw'],
  ['an unfinished flannel', cilium, 'has flannel'],
  ['an unknown chart', chart('net/mesh'), 'passes'],
  ['an unknown chart', chart('net/other', true), 'net/mesh'],
  ['an unknown chart', { plugin: 'calico' }, 'net/mesh'],
  ['an unknown manifest', manifest({ text: 'name: mesh' }), 'passes'],
  ['an unknown manifest', { plugin: 'calico' }, 'network.manifest'],
])('a cluster with %s and the vars %j: %s', async (name, desired, expected) => {
  const result = await verdict(clusters[name], desired, kubeadmStateOutput.controlPlane);
  expect(result).toMatch(expected === 'passes' ? /^passes$/ : new RegExp(`^Refused: .*${expected}`, 's'));
});

test('passes if there is no cluster', async () => {
  expect(await verdict(clusters.flannel, cilium, kubeadmStateOutput.bare)).toBe('passes');
});
