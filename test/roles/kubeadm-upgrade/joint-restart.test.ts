import { expect, test } from 'vitest';
import { parseDocuments } from '../../../kube/manifests/cluster-manifest.ts';
import { kubeadmUpgrade } from '../../../roles/kubeadm-upgrade/index.ts';
import { clusterInput } from '../../support/cluster-settings.ts';
import { recordCalls } from '../../support/stub-commands.ts';
import { allAt, fakeCluster, type Outputs } from '../fake-cluster.ts';

const [old, next] = ['1.33.1', '1.33.4'];

async function upgrade(from: string, outputs: Outputs, etcd = {}, version = next) {
  const step = kubeadmUpgrade({ ...clusterInput({ version }), etcd, step: 'upgrade' });
  const { appliedChanges } = await fakeCluster(allAt(from), outputs, version).run(step, 'mn01');
  return appliedChanges.find(({ name }) => name === 'kubeadm-upgrade mn01')?.ran ?? [];
}

const external = { external: { endpoints: ['https://10.0.0.51:2379'], caFile: '/c', certFile: '/c', keyFile: '/c' } };

test.each([
  ['a patch release with the same etcd', old, next, '3.5.33-0', {}, true],
  ['a patch release with a newer etcd', old, next, '3.5.34-0', {}, true],
  ['a patch release with external etcd', old, next, undefined, external, true],
  ['the next minor version of etcd', old, next, '3.6.5-0', {}, true],
  ['a minor version', '1.31.4', '1.32.3', '3.5.33-0', {}, true],
  ['an older etcd', old, next, '3.5.9-0', {}, false],
  ['an etcd of unknown version', old, next, 'stable', {}, false],
  ['a kubeadm without phases', '1.31.1', '1.31.4', '3.5.33-0', {}, false],
])('whether the pods restart before kubeadm runs: %s', async (_, from, to, nextEtcdTag, etcd, isRestartedFirst) => {
  const ran = await upgrade(from, nextEtcdTag === undefined ? {} : { nextEtcdTag }, etcd, to);
  const kubectl = `printf '%s:v${to}\\n' api controller scheduler`;
  const calls = await recordCalls(ran.at(-1)?.text, { kubeadm: '', kubectl });
  expect(calls).toContain(`--etcd-upgrade=${String(!isRestartedFirst)}`);
  expect(calls.includes('--skip-phases=preflight')).toBe(isRestartedFirst);
});

test.each([
  ['daemonset.apps/kube-proxy', ['upgrade apply', 'rollout status', 'phase addon kube-proxy']],
  ['', ['upgrade apply']],
])("kube-proxy is upgraded after CoreDNS's rollout, even a failed one, if it exists: '%s'", async (proxy, expected) => {
  const ran = await upgrade(old, {});
  const kubectl = `case $* in *daemonset*) echo ${proxy};; *rollout*) exit 1;; *) printf '%s:v${next}\\n' a b c;; esac`;
  const calls = await recordCalls(ran.at(-1)?.text, { kubeadm: '', kubectl });
  expect(calls).toMatch(/^kubeadm upgrade apply .*--skip-phases=preflight,addon\/kube-proxy$/m);
  expect(calls.match(/upgrade apply|rollout status|phase addon kube-proxy/g)).toEqual(expected);
});

test("a failure of kubeadm's preflight checks precedes every change", async () => {
  const [, restart] = await upgrade(old, {});
  const kubeadm = 'echo "[ERROR CoreDNSMigration] from $*"; exit 3';
  await expect(recordCalls(restart?.text, { kubeadm })).rejects.toThrow(
    /^exit 3: \[ERROR CoreDNSMigration\] from upgrade apply phase preflight v1\.33\.4 --yes/,
  );
});

test.each([
  ['3.5.34-0', false],
  ['3.6.5-0', true],
])('whether a healthy etcd %s stays if another pod fails', async (nextEtcdTag, stays) => {
  const [, restart] = await upgrade(old, { nextEtcdTag });
  expect(restart?.text.includes('\nreplace_static_pods etcd etcd kube-apiserver ')).toBe(stays);
});

test('the manifests come from the stored configuration at the new version, not from the vars', async () => {
  const configuration = 'apiVersion: kubeadm.k8s.io/v1beta3\nscheduler: { extraArgs: { profiling: "no" } }';
  const [generate] = await upgrade(old, { configuration });
  expect(parseDocuments(generate?.stdin ?? '')).toMatchObject([
    { apiVersion: 'kubeadm.k8s.io/v1beta3', nodeRegistration: { name: 'mn01' }, localAPIEndpoint: { bindPort: 6443 } },
    { kubernetesVersion: `v${next}`, scheduler: { extraArgs: { profiling: 'no' } } },
  ]);
});
