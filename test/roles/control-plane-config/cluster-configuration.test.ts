import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { findImmutableChanges, mergeSettings } from '../../../roles/control-plane-config/cluster-configuration.ts';

const component = (args: unknown, more: object = {}) => ({ extraArgs: args, ...more });
const wished = (changed: object = {}) => ({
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

// As kubeadm keeps it: 1.30 with maps, 1.32 with lists.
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
])('what is the same in %s stays to the byte', (_, text) => expect(mergeSettings(text, wished())).toBe(text));

test.each<[string, object]>([
  ['another value', { apiServer: component([{ name: 'profiling', value: 'true' }], { certSANs: [] }) }],
  ['no flag any more', { apiServer: { certSANs: ['mn01'] } }],
  ['a name more', { apiServer: component([{ name: 'profiling', value: 'false' }], { certSANs: ['api.example.com'] }) }],
  ['a volume', { scheduler: { extraVolumes: [{ name: 'a', hostPath: '/a', mountPath: '/a', readOnly: false }] } }],
  ['an image', { dns: { imageTag: 'v1.12.0' } }],
])('%s is written, and all else stays', (_, changed) => {
  const text = mergeSettings(lists, wished(changed));
  expect(parse(text)).toMatchObject({ featureGates: { EtcdLearnerMode: true }, ...changed });
  expect(mergeSettings(text, wished(changed))).toBe(text);
});

describe('another cluster', () => {
  test.each<[string, object, RegExp]>([
    [
      'pods',
      { networking: { podSubnet: '10.1.0.0/16' } },
      /^cluster\.podSubnet would be 10\.1\.0\.0\/16, and was 10\.244/,
    ],
    ['services', { networking: { serviceSubnet: '10.2.0.0/16' } }, /^cluster\.serviceSubnet/],
    ['domain', { networking: { dnsDomain: 'k8s.local' } }, /^cluster\.dnsDomain/],
    ['endpoint', { controlPlaneEndpoint: 'api:8443' }, /^cluster\.endpoint/],
    ['data', { etcd: { local: { dataDir: '/data' } } }, /^etcd\.dataDir/],
  ])('%s', (_, changed, message) => {
    const faults = findImmutableChanges(lists, wished({ ...changed, ...networkOf(changed) }));
    expect(faults).toHaveLength(1);
    expect(faults[0]).toMatch(message);
  });

  test('the same one', () => expect(findImmutableChanges(lists, wished())).toEqual([]));
});

const networkOf = (changed: { networking?: object }): object =>
  changed.networking === undefined ? {} : { networking: { ...wished().networking, ...changed.networking } };
