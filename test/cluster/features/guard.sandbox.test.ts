import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import type { ClusterHost } from '../../../cluster/core/topology.ts';
import {
  changeGuard,
  clusterGuard,
  maintenanceGuard,
  ownershipGuard,
  restoreGuard,
} from '../../../cluster/features/guard.ts';
import { clusterVars } from '../../../cluster/vars.ts';
import type { Probe } from '../../../lib/index.ts';
import { comparisonOutput, etcdMachines } from '../../support/etcd-comparison.ts';
import { runOn } from '../../support/resource-harness.ts';
import { createFileTree } from '../../support/stub-commands.ts';

type Files = Readonly<Record<string, string>>;

const flags = (text: string): Files => ({ 'var/lib/kubelet/kubeadm-flags.env': `KUBELET_KUBEADM_ARGS="${text}"\n` });
const apiServer = (etcdCa: string): Files => ({
  'etc/kubernetes/manifests/kube-apiserver.yaml': `    - --etcd-cafile=/etc/kubernetes/${etcdCa}\n`,
});
const enabled = (unit: string): Files => ({ [`etc/systemd/system/multi-user.target.wants/${unit}.service`]: '' });
const certificate = (name: string): Files => ({
  'var/lib/kubelet/pki/kubelet-client-current.pem': execFileSync(
    'openssl',
    `req -x509 -newkey ed25519 -nodes -keyout - -subj /O=system:nodes/CN=system:node:${name}`.split(' '),
    { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] },
  ),
});

const joined = { 'etc/kubernetes/kubelet.conf': '' };
const runtime = { 'var/lib/konverge/archives/containerd': '' };
const packages = { 'etc/yum.repos.d/kubernetes.repo': '# Written by konverge: changes made by hand do not last.\n' };
const worker = { ...joined, ...runtime, ...flags('--node-ip=10.0.0.5'), ...certificate('n1') };
const controlPlane = { ...worker, ...apiServer('pki/etcd/ca.crt') };
const etcdData = { 'var/lib/etcd/member/wal/0.wal': '' };
const member = (address: string): Files => ({
  ...etcdData,
  'var/lib/konverge/etcd-member': '',
  'etc/systemd/system/etcd.service': `  --listen-peer-urls=https://${address}:2380 \\\n`,
});
const kubesprayUnit = { 'etc/systemd/system/kubelet.service': 'EnvironmentFile=-/etc/kubernetes/kubelet.env\n' };

const vars = (etcd = 'stacked') => clusterVars.parse({ cluster: { etcd }, versions: { kubernetes: '1.34.3' } });
const asWorker = { groups: ['workers'] };
const asControlPlane = { groups: ['controlPlane'] };
const asMember = { groups: ['etcd'], vars: vars('external') };

/** Runs the guard's probe on a tree of files, and returns the messages. */
async function check(files: Files, entry: Partial<ClusterHost>, guard = clusterGuard): Promise<readonly string[]> {
  const root = await createFileTree(files);
  const host = { name: 'n1', address: '10.0.0.5', groups: [], vars: vars(), ...entry };
  async function read<State>(_: string, probe: Probe<State>): Promise<State> {
    const { script } = probe;
    const text = script.text.replaceAll(/(?<![\w.])\/(etc|var\/lib)\//g, `${root}/$1/`);
    const { stdout } = await runOn('dash', { ...script, text });
    expect(stdout.toString()).not.toContain('PRIVATE');
    return probe.parse(Buffer.from(stdout.toString().replaceAll(root, '')));
  }
  return (await guard.check({ hosts: [host], read })).map(({ message }) => message);
}

test.each<[string, Files, Partial<ClusterHost>]>([
  ['a new host', {}, asControlPlane],
  ['a worker', worker, asWorker],
  ['a control-plane node that also runs pods', controlPlane, { groups: ['controlPlane', 'workers'] }],
  ["a node with the operator's runtime", { ...joined, ...packages, ...flags('--v=2 --node-ip=10.0.0.5') }, asWorker],
  ['a node that has lost its flags', { ...joined, ...runtime }, asWorker],
  ['a node that once ran k3s', { ...worker, ...enabled('k3s') }, asWorker],
  ['a node that the operator has marked', { ...joined, 'etc/kubernetes/konverge/managed': '' }, asWorker],
  ['an interrupted reset', { ...controlPlane, 'etc/kubernetes/konverge/reset.unfinished': '' }, asWorker],
  ['an interrupted join', { ...worker, 'etc/kubernetes/controller-manager.conf': '' }, asControlPlane],
  ['a leaving node with a new address', worker, { ...asWorker, address: '10.0.0.6', state: 'leaving' }],
  [
    'another spelling of an address',
    { ...worker, ...flags('--node-ip=10.0.0.5,fd00::5') },
    { ...asWorker, ipv6Address: 'FD00:0::5' },
  ],
  ['an etcd member', member('10.0.0.5'), asMember],
  ['a former etcd member', { ...worker, ...member('10.0.0.9') }, { ...asWorker, vars: vars('external') }],
  ['a k3s host outside the cluster', enabled('k3s'), { vars: { ...vars(), nonClusterHosts: 'ignore' } }],
])('%s passes', async (_, files, entry) => {
  expect(await check(files, entry)).toEqual([]);
});

test.each<[string, Files, Partial<ClusterHost>]>([
  ['kubeadm (konverge installed neither', { ...joined, ...flags('--node-ip=10.0.0.5') }, asWorker],
  ['kubeadm (its kubelet has no --node-ip)', { ...joined, ...runtime, ...packages, ...flags('') }, asWorker],
  [
    'the runtime at unix:///run/crio/crio.sock',
    { ...joined, ...flags('--container-runtime-endpoint=unix:///run/crio/crio.sock') },
    asWorker,
  ],
  [
    'the runtime at unix:///run/cri-dockerd.sock',
    { ...joined, 'var/lib/kubelet/instance-config.yaml': 'containerRuntimeEndpoint: "unix:///run/cri-dockerd.sock"\n' },
    asWorker,
  ],
  ['Kubespray', { ...joined, ...kubesprayUnit }, asControlPlane],
  ['Kubespray', { ...controlPlane, ...kubesprayUnit }, asControlPlane],
  ['k3s', enabled('k3s-agent'), asWorker],
  ['RKE2', { ...runtime, ...enabled('rke2-server') }, asControlPlane],
  ['another installer', { 'var/lib/kubelet/kubeconfig': '' }, {}],
  ['an etcd member that konverge did not create', etcdData, asMember],
])('both guards find %s', async (found, files, entry) => {
  for (const guard of [clusterGuard, ownershipGuard]) {
    expect(await check(files, entry, guard)).toEqual([expect.stringContaining(found)]);
  }
});

test.each<[string, Files, Partial<ClusterHost>]>([
  ['joined as a worker, but is in controlPlane', worker, { groups: ['controlPlane', 'workers'] }],
  ['joined as a control-plane node, but is not in controlPlane', controlPlane, asWorker],
  ['joined as a worker, but is in no group of nodes', worker, {}],
  ['registered as Node n1, but is named n2', worker, { ...asWorker, name: 'n2' }],
  ['joined as 10.0.0.5, but its address in the inventory is 10.0.0.50', worker, { ...asWorker, address: '10.0.0.50' }],
  [
    'n1.test now has the address 10.0.0.6',
    controlPlane,
    { ...asControlPlane, address: '10.0.0.6', dnsName: 'n1.test' },
  ],
  [
    'its ipv6Address in the inventory is fd00::6',
    { ...worker, ...flags('--node-ip=10.0.0.5,fd00::5') },
    { ...asWorker, ipv6Address: 'fd00::6' },
  ],
  ['uses stacked etcd', { ...controlPlane, ...etcdData }, { groups: ['controlPlane', 'etcd'], vars: vars('external') }],
  ['uses external etcd', { ...worker, ...apiServer('etcd-client/ca.crt') }, asControlPlane],
  ['the etcd member has the address 10.0.0.9', member('10.0.0.9'), asMember],
])('only clusterGuard finds: %s', async (found, files, entry) => {
  expect(await check(files, entry)).toEqual([expect.stringContaining(found)]);
  expect(await check(files, entry, ownershipGuard)).toEqual([]);
});

test('only maintenance may run during a rotation of the CAs', async () => {
  const rotating = { ...worker, 'etc/kubernetes/konverge/rotate-ca.unfinished': 'prepare 1\n' };
  expect(await check(rotating, asWorker)).toEqual(['the rotation of the CAs has not finished']);
  expect(await check(rotating, asWorker, changeGuard)).toEqual(['the rotation of the CAs has not finished']);
  expect(await check(rotating, asWorker, maintenanceGuard)).toEqual([]);
});

test('only change-nodes may run while a node changes', async () => {
  const changing = { ...worker, 'var/lib/konverge/change-nodes.unfinished': '{"kind":"drained"}\n' };
  expect(await check(changing, asWorker, maintenanceGuard)).toEqual([expect.stringContaining('has not finished')]);
  expect(await check(changing, { ...asControlPlane, address: '10.0.0.6' }, changeGuard)).toEqual([]);
});

test('only a repair may run while an etcd member is being replaced', async () => {
  const replacing = { ...controlPlane, 'etc/kubernetes/konverge/replace-member.unfinished': '' };
  expect(await check(replacing, asControlPlane)).toEqual(['the replacement of the etcd member has not finished']);
  expect(await check(replacing, asControlPlane, ownershipGuard)).toEqual([]);
});

test.each<[string, typeof clusterGuard, string, number, string[]]>([
  ['maintenance refuses an odd member', maintenanceGuard, 'diverged good good odd', 0, ['mn03 has diverged']],
  ['an odd member can be removed', maintenanceGuard, 'diverged good good odd', 1, []],
  ['a split can be restored', restoreGuard, 'split unverified unverified down', 0, []],
  [
    'a restore refuses a leaving quorum',
    restoreGuard,
    'agreed down good good',
    2,
    ['quorum on the leaving hosts mn02, mn03'],
  ],
  ['a survivor can be restored', restoreGuard, 'unknown unverified down down', 2, []],
])('%s', async (_, guard, comparison, leaving, messages) => {
  const hosts = etcdMachines.map((machine, index) => ({
    ...machine,
    ...asControlPlane,
    vars: vars(),
    ...(index >= 3 - leaving && { state: 'leaving' as const }),
  }));
  const problems = await guard.check({
    hosts,
    read: async (_host, probe) => probe.parse(Buffer.from(comparisonOutput(comparison))),
  });
  expect(problems.map(({ message }) => message)).toEqual(messages.map((text) => expect.stringContaining(text)));
});

test('another cluster.apiPort is refused, but an edited flag is not taken for one', async () => {
  const withPorts = (annotated: number, flag: number) => ({
    ...worker,
    'etc/kubernetes/manifests/kube-apiserver.yaml': `    kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint: 10.0.0.5:${annotated}\n    - --secure-port=${flag}\n`,
  });
  expect(await check(withPorts(6444, 6444), asControlPlane)).toEqual([
    'the API server listens on port 6444, but cluster.apiPort is 6443',
  ]);
  expect(await check(withPorts(6443, 6444), asControlPlane)).toEqual([]);
  expect(await check(withPorts(6443, 6443), asControlPlane)).toEqual([]);
});
