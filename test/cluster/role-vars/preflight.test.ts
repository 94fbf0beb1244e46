import { expect, test } from 'vitest';
import { buildPreflightRequirements } from '../../../cluster/features/preflight.ts';
import { loadFixture } from '../../support/inventory.ts';
import { appendVars } from '../checks/invalid-case.ts';

test.each([
  ['kubeadm: { kubelet: { resolvConf: /etc/pods.conf } }', { resolvConf: '/etc/pods.conf', failCgroupV1: undefined }],
  ['kubeadm: { kubeProxy: { mode: ipvs } }', { kubeProxyMode: 'ipvs', modules: expect.arrayContaining(['ip_vs']) }],
  ['kubeadm: { kubelet: { shutdownGracePeriod: 2m } }', { shutdownSeconds: 120 }],
  [
    'kubeadm: { kubelet: { shutdownGracePeriodByPodPriority: [{ priority: 0, shutdownGracePeriodSeconds: 40 }, { priority: 9, shutdownGracePeriodSeconds: 5 }] } }',
    { shutdownSeconds: 45 },
  ],
  [
    'kubeadm: { kubelet: { reservedSystemCPUs: 0-7, systemReserved: { memory: 8Gi } }, kubeletExtraArgs: { kube-reserved: "cpu=500m,memory=1Gi" } }',
    { reserved: { cpuList: '0-7', cpus: 0.5, memory: 9216 }, managesFirewall: true },
  ],
  ['network: { plugin: none }', { calico: undefined, tunnelModule: undefined }],
  ['firewall: rules\nfirewalld: { extra: [2222/tcp] }', { publicPorts: ['2222/tcp'] }],
  ['containerd: { root: /data/containerd }', { containerdRoot: '/data/containerd', overlayfs: true }],
  ['etcd: { dataDir: /data/etcd }', { etcdDataDir: '/data/etcd', stackedEtcd: true, publicPorts: undefined }],
  [
    `containerd: { extra: "[plugins.'io.containerd.grpc.v1.cri'.containerd]\\nsnapshotter = 'native'" }`,
    { overlayfs: false },
  ],
])('preflight checks a host against %s', async (yaml, expected) => {
  const { hosts } = await loadFixture(appendVars(`${yaml}\n`));
  expect(hosts.map((host) => buildPreflightRequirements(host))[0]).toMatchObject(expected);
});
