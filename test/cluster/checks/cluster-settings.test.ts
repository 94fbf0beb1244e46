import { expect, test } from 'vitest';
import { type Layers, verdicts } from './verdicts.ts';

const old = 'versions: { kubernetes: 1.30.14 }';
const nftables = 'kubeadm: { kubeProxy: { mode: nftables } }';
const noRanges = 'kubeadm: { controllerManagerExtraArgs: { allocate-node-cidrs: "false" } }';

const mirror = 'mirror: { kubernetesPackages: "http://m/k8s", imageRepository: m/k8s, releases: "http://m" }';

test.each<[Layers, ...string[]]>([
  [{ all: 'coredns: { upstreams: [9.9.9.9], stubDomains: { consul: ["172.16.0.99:8600"] } }' }],
  [{ all: 'coredns: { upstreams: ["2001:db8::53"] }' }, 'error coredns.upstreams'],
  [{ all: 'coredns: { upstreams: [192.0.2.53, "2001:db8::53"] }' }, 'note coredns.upstreams'],
  [{ all: 'coredns: { stubDomains: { corp: ["[2001:db8::53]:5353"] } }' }, 'error coredns.stubDomains.corp'],
  [
    { all: 'coredns: { upstreams: [169.254.20.10] }, addons: { nodelocal-dns: true }' },
    'error addons.nodelocal-dns.address',
  ],
  [{ all: 'coredns: { upstreams: [127.0.0.53] }' }, 'error coredns.upstreams'],
  [{ all: 'coredns: { upstreams: ["[::1]:53"] }' }, 'error coredns.upstreams'],
  [{ all: 'coredns: { stubDomains: { corp: [172.16.0.10] } }' }, 'error coredns.stubDomains.corp'],
  [{ all: 'coredns: { stubDomains: { cluster.local: [10.0.0.1] } }' }, 'error coredns.stubDomains.cluster.local'],
  [{ workers: 'coredns: { upstreams: [9.9.9.9] }' }, 'note coredns.upstreams'],

  [{ all: 'certificates: { validityDays: 90 }' }],
  [{ all: 'certificates: { validityDays: 7300, caValidityDays: 7300, days: 400, schedule: monthly }' }],
  [{ all: `${old}, certificates: { validityDays: 730 }` }, 'error certificates.validityDays'],
  [{ all: `${old}, certificates: { caValidityDays: 7300 }` }, 'error certificates.caValidityDays'],
  [{ all: 'certificates: { days: 365 }' }, 'error certificates.days'],
  [{ all: 'certificates: { validityDays: 90, days: 90 }' }, 'error certificates.days'],
  [{ all: 'certificates: { validityDays: 7300 }' }, 'error certificates.validityDays'],
  [{ all: 'certificates: { caValidityDays: 100 }' }, 'error certificates.caValidityDays'],
  [{ all: 'certificates: { validityDays: 30 }' }, 'note certificates.validityDays'],
  [{ all: 'certificates: { schedule: sometimes }' }, 'error certificates.schedule'],
  [{ all: 'cluster: { etcd: external }, certificates: { schedule: weekly }', etcd: '' }],

  [{ all: `network: { plugin: flannel }, ${mirror}` }],
  [{ all: mirror }, 'error mirror.calicoImages', 'error mirror.calicoManifests'],

  [{ all: 'network: { kubeProxy: false }' }, 'error network.kubeProxy'],
  [{ all: 'network: { plugin: flannel, kubeProxy: false }' }, 'error network.kubeProxy'],
  [{ all: 'network: { plugin: cilium, kubeProxy: false }' }],
  [{ all: 'network: { plugin: kube-router, kubeProxy: false }' }],
  [{ all: 'network: { plugin: none }', mn02: 'network: { kubeProxy: false }' }, 'error network.kubeProxy'],
  [{ all: `network: { plugin: cilium, kubeProxy: false }, ${nftables}` }, 'note kubeadm.kubeProxy.mode'],
  [{ all: nftables }],
  [{ all: 'calico: { nftables: true }' }, 'error calico.nftables'],
  [
    { all: `network: { plugin: flannel }, ${noRanges}` },
    'error kubeadm.controllerManagerExtraArgs.allocate-node-cidrs',
  ],
  [
    { all: `network: { plugin: cilium, cilium: { values: { ipam: { mode: cluster-pool } } } }, ${noRanges}` },
    'note network.cilium.values.ipam.operator.clusterPoolIPv4PodCIDRList',
  ],
  [{ all: 'network: { plugin: flannel }', wn01: 'cniPlugins: { plugins: [loopback] }' }, 'error cniPlugins.plugins'],
  [{ all: 'network: { cilium: { timeout: 60 } }' }, 'note network.cilium'],
])('%j', (layers, ...expected) => {
  expect(verdicts(layers)).toEqual(expected);
});
