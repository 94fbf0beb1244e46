/* evidence
needs: production cluster
proves:
  Upgrade of a patch version, with rollback: cluster with stubs
*/

import { beforeAll, expect, it } from 'vitest';
import { expectConverged, expectVersion, run, useShape } from '../e2e/cluster.ts';
import { changed, playbook, ssh } from '../e2e/site.ts';
import { kubernetes, mirror } from '../lab/layout.ts';
import { withApiClient } from './api-client.ts';
import { firstNode, keepVars, productionClusterToUpgrade, productionShape } from './production-cluster.ts';

/** A patch upgrade, in which the static pods of a node restart together. */

const target = { versions: { kubernetes: kubernetes.default } };
const scheduler = `${mirror.registry}/kube-scheduler:v${kubernetes.default}`;

const readManifests = (): string => ssh(firstNode, 'cat /etc/kubernetes/manifests/*.yaml');
const listCertificates = (): readonly string[] =>
  ssh(
    firstNode,
    'cd /etc/kubernetes && sha256sum pki/api*.crt pki/*client.crt pki/etcd/[hps]*.crt *admin.conf controller-manager.conf scheduler.conf',
  ).split('\n');

beforeAll(() => void productionClusterToUpgrade());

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

it('the upgrade renews the certificates, leaves kubeadm no pod to restart and fails no request', async () => {
  const shape = productionShape(target);
  const before = listCertificates();
  const on = shape.workers?.[0] ?? firstNode;
  const client = await withApiClient({ on }, 'patch upgrade', () => run(shape, 'upgrade'));
  keepVars(target);
  expectVersion(shape, kubernetes.default);
  expect(listCertificates().filter((line) => before.includes(line))).toEqual([]);
  expect(ssh(firstNode, 'find /etc/kubernetes/tmp -path "*backup-manifests*" -name "*.yaml"')).toBe('');
  // The only API server of a cluster is down while it restarts.
  expect(shape.controlPlane.length > 1 ? client.failed : []).toEqual([]);
});

it('upgrade and site then change nothing', () => {
  expect(changed(run(productionShape(), 'upgrade'))).toEqual([]);
  expectConverged(productionShape());
});
