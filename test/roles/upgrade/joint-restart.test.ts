import { expect, test } from 'vitest';
import { parseDocuments } from '../../../lib/kubernetes/internal.ts';
import { kubeadmUpgrade } from '../../../roles/kubeadm-upgrade/index.ts';
import { clusterInput } from '../../support/cluster-settings.ts';
import { recordCalls } from '../../support/stub-commands.ts';
import { allAt, fakeCluster, next, type Outputs, old } from './fake-cluster.ts';

async function upgrade(from: string, outputs: Outputs, etcd = {}) {
  const step = kubeadmUpgrade({ ...clusterInput({ version: next }), etcd, step: 'upgrade' });
  const { appliedChanges } = await fakeCluster(allAt(from), outputs).run(step, 'mn01');
  return appliedChanges.find(({ name }) => name === 'kubeadm-upgrade mn01')?.ran ?? [];
}

const external = { external: { endpoints: ['https://10.0.0.51:2379'], caFile: '/c', certFile: '/c', keyFile: '/c' } };

test.each([
  ['a patch release with the same etcd', old, '3.5.33-0', {}, true],
  ['a patch release with a newer etcd', old, '3.5.34-0', {}, true],
  ['a patch release with external etcd', old, undefined, external, true],
  ['a patch release with an older etcd', old, '3.5.9-0', {}, false],
  ['a patch release with the next minor version of etcd', old, '3.6.5-0', {}, false],
  ['a patch release with an etcd of unknown version', old, 'stable', {}, false],
  ['a minor version', '1.28.9', '3.5.33-0', {}, false],
])('whether the pods restart before kubeadm runs: %s', async (_, from, nextEtcdTag, etcd, isRestartedFirst) => {
  const ran = await upgrade(from, nextEtcdTag === undefined ? {} : { nextEtcdTag }, etcd);
  const kubectl = `printf '%s:v${next}\\n' api controller scheduler`;
  const calls = await recordCalls(ran.at(-1)?.text, { kubeadm: '', pgrep: 'exit 1', kubectl });
  expect(calls).toContain(`--etcd-upgrade=${String(!isRestartedFirst)}`);
});

test('the manifests come from the stored configuration at the new version, not from the vars', async () => {
  const configuration = 'apiVersion: kubeadm.k8s.io/v1beta3\nscheduler: { extraArgs: { profiling: "no" } }';
  const [generate] = await upgrade(old, { configuration });
  expect(parseDocuments(generate?.stdin ?? '')).toMatchObject([
    { apiVersion: 'kubeadm.k8s.io/v1beta3', nodeRegistration: { name: 'mn01' }, localAPIEndpoint: { bindPort: 6443 } },
    { kubernetesVersion: `v${next}`, scheduler: { extraArgs: { profiling: 'no' } } },
  ]);
});
