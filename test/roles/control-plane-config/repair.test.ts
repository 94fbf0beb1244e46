import { expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { controlPlaneRepair } from '../../../roles/control-plane-config/repair.ts';
import { clusterInput } from '../../support/cluster-settings.ts';
import { answerBeforeChanges, inventory } from '../../support/kubernetes-hosts.ts';

const manifest = (flag = '--secure-port=6443', program = 'run', tag = '3.5.1') =>
  `spec:\n  containers:\n  - image: r/etcd:${tag}\n    command: [${program}, ${flag}]\n`;

async function repair(pod: string, current: string, { down = pod, hasData = true, vars = {} } = {}) {
  const answer = answerBeforeChanges({
    'down-static-pods': down,
    'duplicate-manifests': '',
    'control-plane-manifests': { [`current-${pod}`]: current, [`desired-${pod}`]: manifest() },
    'static-pod-manifest': current,
    'kubeadm-version': 'v1.29.6',
    'encryption-state': '',
  });
  const hosts = fakeHosts({
    hosts: inventory,
    answer: (name, script) => (script.includes('/var/lib/etcd/member') ? (hasData ? 'yes' : '') : answer(name, script)),
  });
  const { appliedChanges, notes } = await hosts.run(controlPlaneRepair(clusterInput(vars)), 'mn01');
  return { changed: appliedChanges.filter(({ status }) => status === 'changed').map(({ name }) => name), notes };
}

test.each([
  ['etcd', ''],
  ['kube-apiserver', manifest('--secure-prot=6443')],
  ['kube-scheduler', 'spec: ['],
  ['kube-controller-manager', manifest(undefined, 'rnu')],
])('%s is restored from %j without an API server', async (pod, current) => {
  expect(await repair(pod, current)).toEqual({ changed: [`static-pod ${pod}`], notes: [] });
});

test('a pod that is healthy, or down with the right manifest, is left alone', async () => {
  expect((await repair('etcd', manifest('--a'), { down: '' })).changed).toEqual([]);
  expect((await repair('etcd', manifest())).changed).toEqual([]);
});

test('with repairDrift: false, a missing manifest fails the node', async () => {
  await expect(repair('etcd', '', { vars: { repairDrift: false } })).rejects.toThrow(
    /etcd.yaml is missing.*kubeadm-damage/,
  );
});

test.each([
  ['kube-apiserver', manifest('--secure-port=443'), {}, 'would change from 443 to 6443'],
  ['etcd', manifest(undefined, undefined, '3.6.1'), {}, 'image of etcd would change'],
  ['etcd', '', { hasData: false }, '/var/lib/etcd has no data'],
  ['kube-scheduler', '', { vars: { version: '1.30.1' } }, 'the node has kubeadm 1.29.6'],
])(
  'the repair of %s is refused if the vars may describe another cluster (%#)',
  async (pod, current, options, message) => {
    await expect(repair(pod, current, options)).rejects.toThrow(message);
  },
);
