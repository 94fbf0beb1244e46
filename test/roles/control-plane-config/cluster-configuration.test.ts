import { describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { findImmutableChanges, mergeSettings } from '../../../roles/control-plane-config/cluster-configuration.ts';

const component = (args: unknown, fields: object = {}) => ({ extraArgs: args, ...fields });
const desired = (changed: object = {}) => ({
  apiVersion: 'kubeadm.k8s.io/v1beta4',
  kind: 'ClusterConfiguration',
  clusterName: 'kubernetes',
  kubernetesVersion: 'v1.32.3',
  controlPlaneEndpoint: '10.0.0.240:8443',
  imageRepository: 'registry.k8s.io',
  networking: { podSubnet: '10.244.0.0/16', serviceSubnet: '10.96.0.0/16', dnsDomain: 'cluster.local' },
  apiServer: component([{ name: 'profiling', value: 'false' }], { certSANs: ['mn01', '10.0.0.11'] }),
  controllerManager: {},
  scheduler: {},
  etcd: { local: { dataDir: '/var/lib/etcd' } },
  dns: {},
  ...changed,
});

// As stored by kubeadm: 1.30 writes flags as maps, and 1.32 as lists.
const network = `controlPlaneEndpoint: 10.0.0.240:8443
imageRepository: registry.k8s.io
kind: ClusterConfiguration
clusterName: kubernetes
certificatesDir: /etc/kubernetes/pki
networking:
  dnsDomain: cluster.local
  podSubnet: 10.244.0.0/16
  serviceSubnet: 10.96.0.0/16
dns: {}
proxy: {}
scheduler: {}
controllerManager: {}
etcd:
  local:
    dataDir: /var/lib/etcd
featureGates:
  EtcdLearnerMode: true
`;
const lists = `apiVersion: kubeadm.k8s.io/v1beta4
apiServer:
  certSANs: [mn01, 10.0.0.11, gone]
  extraArgs:
  - name: profiling
    value: "false"
${network}`;
const maps = `apiVersion: kubeadm.k8s.io/v1beta3
apiServer:
  certSANs: [mn01, 10.0.0.11]
  extraArgs:
    profiling: "false"
  timeoutForControlPlane: 4m0s
${network}`;

test.each([
  ['lists', lists],
  ['maps', maps],
])('mergeSettings leaves an equivalent configuration with %s unchanged', (_, text) =>
  expect(mergeSettings(text, desired())).toBe(text),
);

describe('the order of flags', () => {
  const flags = (...args: string[]) => args.map((arg) => arg.split('=')).map(([name, value]) => ({ name, value }));
  const withFlags = (extraArgs: unknown) => desired({ scheduler: { extraArgs } });

  // kubeadm 1.30 stores a sorted map, which later versions convert to a sorted list.
  test.each([
    ['map', { profiling: 'false', v: '2' }],
    ['list', flags('profiling=false', 'v=2')],
  ])('is ignored in a sorted %s', (_, sorted) => {
    const stored = stringify(withFlags(sorted));
    expect(mergeSettings(stored, withFlags(flags('v=2', 'profiling=false')))).toBe(stored);
  });

  test('counts for the values of a repeated flag', () => {
    const swapped = withFlags(flags('v=3', 'v=2'));
    expect(parse(mergeSettings(stringify(withFlags(flags('v=2', 'v=3'))), swapped))).toEqual(swapped);
  });
});

test.each<[string, object]>([
  ['a changed flag', { apiServer: component([{ name: 'profiling', value: 'true' }], { certSANs: [] }) }],
  ['a removed flag', { apiServer: { certSANs: ['mn01'] } }],
  ['a new SAN', { apiServer: component([{ name: 'profiling', value: 'false' }], { certSANs: ['api.example.com'] }) }],
  ['a volume', { scheduler: { extraVolumes: [{ name: 'a', hostPath: '/a', mountPath: '/a', readOnly: false }] } }],
  ['an image', { dns: { imageTag: 'v1.12.0' } }],
])('mergeSettings writes %s and keeps the other fields', (_, changed) => {
  const text = mergeSettings(lists, desired(changed));
  expect(parse(text)).toMatchObject({ featureGates: { EtcdLearnerMode: true }, ...changed });
  expect(mergeSettings(text, desired(changed))).toBe(text);
});

describe('findImmutableChanges', () => {
  test.each<[string, object, RegExp]>([
    [
      'the pod CIDR',
      { networking: { podSubnet: '10.1.0.0/16' } },
      /^cluster\.podSubnet .*from 10\.244\.0\.0\/16 to 10\.1\.0\.0\/16/,
    ],
    ['the service CIDR', { networking: { serviceSubnet: '10.2.0.0/16' } }, /^cluster\.serviceSubnet/],
    ['the DNS domain', { networking: { dnsDomain: 'k8s.local' } }, /^cluster\.dnsDomain/],
    ['the endpoint', { controlPlaneEndpoint: 'api:8443' }, /^cluster\.endpoint/],
    ['the etcd data directory', { etcd: { local: { dataDir: '/data' } } }, /^etcd\.dataDir/],
  ])('reports a change of %s', (_, changed, message) => {
    const conflicts = findImmutableChanges(lists, desired({ ...changed, ...mergeNetworking(changed) }));
    expect(conflicts).toHaveLength(1);
    expect(conflicts[0]).toMatch(message);
  });

  test('reports nothing for the same settings', () => expect(findImmutableChanges(lists, desired())).toEqual([]));
});

const mergeNetworking = (changed: { networking?: object }): object =>
  changed.networking === undefined ? {} : { networking: { ...desired().networking, ...changed.networking } };
