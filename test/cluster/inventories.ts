import { fiveHosts, type InventoryFixture } from '../support/inventory.ts';
import { appendVars, replaceVars } from './checks/invalid-case.ts';

/** Sample inventories, named after how they differ from the standard one. */
export const inventories: Readonly<Record<string, InventoryFixture>> = {
  stacked: {},
  'external etcd': {
    ...replaceVars('cluster:\n', 'etcd: { dataDir: /data/etcd }\ncluster:\n  etcd: external\n'),
    hosts: { ...fiveHosts, e1: { address: '192.168.10.51' } },
    groups: { controlPlane: ['mn01', 'mn02', 'mn03'], workers: ['wn01', 'wn02'], etcd: ['e1'] },
  },
  'one control plane': {
    ...appendVars(
      'network: { plugin: manifest, manifest: { file: test/fixtures/network.yaml, ports: [8472/udp], timeout: 60 } }\n',
    ),
    hosts: { mn01: { address: '192.168.10.11' }, wn01: { address: '192.168.10.100' } },
    groups: { controlPlane: ['mn01'], workers: ['wn01'] },
  },
  'endpoint name and custom mirrors': {
    ...replaceVars(
      '  endpoint:\n',
      '  endpoint:\n    name: k8s-api.test\n',
      `mirror:
  kubernetesPackages: http://m.test/k8s
  imageRepository: m.test:5000/k8s
  calicoImages: m.test:5000/calico
  releases: http://m.test/github
  calicoManifests: http://m.test/calico
  packageMirror: { debian: http://m.test/debian, debianSecurity: http://m.test/security, rocky: http://m.test/rocky }
kubeadm: { taintControlPlanes: false }
network: { plugin: manifest, manifest: { url: http://m.test/cilium.yaml, sha256: ${'a'.repeat(64)} } }
`,
    ),
  },
  'no Calico': appendVars('network: { plugin: none }\nfirewall: rules\n'),
};
