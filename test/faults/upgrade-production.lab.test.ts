/* evidence
needs: production cluster
covers:
  [cluster/features/upgrade, kube/certificates, kube/control-plane, kube/drain, kube/endpoint, kube/upgrade,
   playbooks/upgrade.ts, roles/kubeadm-package, roles/kubeadm-upgrade, roles/kubelet-upgrade, roles/node-drained,
   roles/upgrade-preflight]
proves:
  Upgrade of a patch version: cluster with stubs
  Upgrade of a patch version, with rollback: cluster with stubs
*/

import { beforeAll, expect, it } from 'vitest';
import { expectConverged, expectVersion, run, useShape } from '../e2e/cluster.ts';
import { changed, playbook, ssh } from '../e2e/site.ts';
import { kubernetes, mirror } from '../lab/layout.ts';
import { compareSnapshots, takeSnapshot } from '../lab/snapshot.ts';
import { withApiClient } from './api-client.ts';
import { startWorkload, stopWorkload } from './observers.ts';
import { firstNode, keepVars, productionClusterToUpgrade, productionShape } from './production-cluster.ts';

/** A patch upgrade of five hosts, in which the static pods of a node restart together. */

const target = { versions: { kubernetes: kubernetes.default } };
const scheduler = `${mirror.registry}/kube-scheduler:v${kubernetes.default}`;

const readManifests = (): string => ssh(firstNode, 'cat /etc/kubernetes/manifests/*.yaml');
const listCertificates = (): readonly string[] =>
  ssh(
    firstNode,
    'cd /etc/kubernetes && sha256sum pki/api*.crt pki/*client.crt pki/etcd/[hps]*.crt *admin.conf controller-manager.conf scheduler.conf',
  ).split('\n');

beforeAll(() => void productionClusterToUpgrade());

it('site refuses the version change and suggests the upgrade command', () => {
  const refused = playbook('playbooks/site.ts', ...useShape(productionShape(target)));
  expect([refused.code, changed(refused)]).toEqual([2, []]);
  expect(JSON.stringify(refused.failures[0]?.error)).toContain('npx konverge upgrade');
});

it('--check lists the upgrade, writes nothing and starts no Job', async () => {
  const before = await takeSnapshot('mn01');
  const plan = run(productionShape(target), 'upgrade', '--check');
  expect(compareSnapshots(before, await takeSnapshot('mn01'))).toEqual([]);
  expect(ssh('mn01', 'kubectl -n kube-system get jobs,events -o name | grep -i upgrade || :')).toBe('');
  expect(changed(plan)).toEqual(
    expect.arrayContaining([
      'mn01 kubeadm-upgrade kubeadm-upgrade mn01',
      `wn02 kubelet-upgrade command restart the kubelet of wn02 at ${kubernetes.default}`,
    ]),
  );
});

it('a component that does not start is rolled back with all the others', () => {
  const before = readManifests();
  ssh(firstNode, `ctr -n k8s.io images tag --force ${mirror.registry}/pause:3.10.1 ${scheduler}`);
  const failed = playbook('playbooks/upgrade.ts', ...useShape(productionShape(target)));
  ssh(firstNode, `ctr -n k8s.io images rm ${scheduler}`);
  expect(failed.failures.map(({ host }) => host)).toEqual([firstNode]);
  expect(JSON.stringify(failed.failures)).toContain(
    'kube-scheduler did not become healthy: the previous manifest was restored.',
  );
  expect(readManifests()).toBe(before);
  expectVersion(productionShape(), kubernetes.previousPatch);
});

it('the upgrade renews the certificates, leaves kubeadm no pod to restart, keeps a budget and fails no request', async () => {
  const shape = productionShape(target);
  const before = listCertificates();
  startWorkload();
  const client = await withApiClient({ on: 'wn01' }, 'patch upgrade', () => run(shape, 'upgrade'));
  keepVars(target);
  expect([2, 3]).toContain(stopWorkload().minAvailable);
  expectVersion(shape, kubernetes.default);
  expect(listCertificates().filter((line) => before.includes(line))).toEqual([]);
  expect(ssh(firstNode, 'find /etc/kubernetes/tmp -path "*backup-manifests*" -name "*.yaml"')).toBe('');
  expect(client.failed).toEqual([]);
});

it('upgrade and site then change nothing', () => {
  expect(changed(run(productionShape(), 'upgrade'))).toEqual([]);
  expectConverged(productionShape());
});

it('a downgrade is refused', () => {
  const older = productionShape({ versions: { kubernetes: kubernetes.previousPatch } });
  const { code, failures } = playbook('playbooks/upgrade.ts', ...useShape(older));
  expect([code, failures[0]?.error.message]).toEqual([
    2,
    expect.stringContaining(`newer than ${kubernetes.previousPatch}`),
  ]);
});
