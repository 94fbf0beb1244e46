import { expect, test } from 'vitest';
import { baseVars, loadFixture, rejectionMessage } from '../../../support/inventory.ts';

const withVars = (text: string) => loadFixture({ files: { 'all.yaml': baseVars + text } });

test.each([
  ['kubelet: { clusterDNS: [172.16.0.10] }', 'already sets this value'],
  ['kubeProxy: { clusterCIDR: 10.244.0.0/16 }', 'already sets this value'],
  ['etcdExtraArgs: { data-dir: /var/lib/etcd }', 'already sets this value'],
  ['kubeProxy: { metricsBindAddress: 0.0.0.0 }', 'has no port'],
  ['kubeletExtraArgs: { root-dir: /var/lib/kubelet }', 'already sets this value'],
  ['kubeletExtraArgs: { root-dir: /data/kubelet }', 'reset does not unmount or empty /data/kubelet'],
  ["apiServerExtraArgs: { bind-address: '::' }", 'listens on all addresses'],
  ["controllerManagerExtraArgs: { controllers: '*,bootstrapsigner,-ttl' }", 'expired bootstrap tokens'],
  ["controllerManagerExtraArgs: { controllers: '*,bootstrap-signer-controller' }", 'expired bootstrap tokens'],
  ['etcdExtraArgs: { initial-cluster-token: lab }', 'when etcd is first created'],
  ['controllerManagerExtraArgs: { cluster-name: other }', 'overrides cluster.name'],
  ["controllerManagerExtraArgs: { node-cidr-mask-size-ipv4: '25' }", 'is ignored when'],
  ["kubeletExtraArgs: { pod-infra-container-image: 'pause:1' }", 'before Kubernetes 1.35'],
])('%s is accepted with a note', async (text, note) => {
  expect((await withVars(`kubeadm: { ${text} }\n`)).notes.join('\n')).toContain(note);
});

test.each([
  'apiServerExtraArgs: { bind-address: 192.168.10.11 }',
  "controllerManagerExtraArgs: { leader-elect: 'false' }",
  "schedulerExtraArgs: { leader-elect: 'false' }",
])('%s is accepted only with one control-plane node', async (text) => {
  const files = { 'all.yaml': `${baseVars}kubeadm: { ${text} }\n` };
  const { notes } = await loadFixture({
    files,
    groups: { controlPlane: ['mn01'], workers: ['mn02', 'mn03', 'wn01', 'wn02'] },
  });
  expect(notes).toEqual([expect.stringContaining('before a second control-plane node')]);
  await expect(loadFixture({ files })).rejects.toMatchObject({ code: 'BadInput' });
});

test('a clusterDNS that is not an address is refused', async () => {
  expect(await rejectionMessage(withVars('kubeadm: { kubelet: { clusterDNS: [dns.example] } }\n'))).toContain(
    'clusterDNS',
  );
});
