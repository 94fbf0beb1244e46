/* evidence
needs: own hosts
keepsDefaultCluster: true
needsCheckout: true
covers:
  [cluster/features/etcd.ts, commands/adopt, commands/init, kube/control-plane, kube/encryption, kube/etcd,
   playbooks/adopt.ts, playbooks/init.ts, roles/cni-plugins, roles/containerd, roles/control-plane-config, roles/crictl,
   roles/etcd, roles/etcd-client, roles/local-haproxy, roles/runc, roles/secrets-encryption,
   test/faults/kubespray-downloads.sh]
proves:
  Adoption of a cluster that Kubespray built: cluster with stubs
*/

import { describe, expect, it } from 'vitest';
import { parseFields } from '../../commands/adopt/read/api.ts';
import { encryptionFile } from '../../kube/encryption/config.ts';
import {
  adoptUnderLoad,
  discoverProject,
  listPods,
  readProjectFile,
  startWorkload,
  testOperations,
  withoutChanges,
} from '../e2e/adoption.ts';
import { installCalicoStub } from '../e2e/calico-stub.ts';
import { waitUntil } from '../e2e/leaving.ts';
import { expectNoChanges, konverge, tryKonverge } from '../e2e/project.ts';
import { ssh } from '../e2e/site.ts';
import type { ContainerName } from '../lab/layout.ts';
import type { Shape } from '../lab/shape.ts';
import { kubesprayCheckout, prepareKubespray, runKubespray } from './kubespray-cluster.ts';

const shape: Shape = { controlPlane: ['xn01'], workers: ['xn02', 'xn03'] };
const askLocalhost = (host: ContainerName): string =>
  ssh(host, 'curl -sS --cacert /etc/kubernetes/pki/ca.crt https://localhost:6443/readyz');

describe.runIf(kubesprayCheckout !== undefined)('Kubespray', () => {
  it('builds a cluster', { timeout: 45 * 60_000 }, async () => {
    await prepareKubespray(shape);
    await runKubespray();
    expect(askLocalhost('xn02')).toBe('ok');
  });

  it('init --from reads its etcd, proxy and encryption', async () => {
    await installCalicoStub('xn01');
    startWorkload(shape);
    expect(await discoverProject(shape)).not.toContain('--accept');
    expect(parseFields(readProjectFile('group_vars/all.yaml'))).toMatchObject({
      cluster: { etcd: 'external', endpoint: { localhost: true } },
      etcd: { certificateDays: 36_500 },
      containerd: { limits: { MEMLOCK: 'infinity' } },
      security: { encryption: true },
    });
  });

  it('adopt --check changes nothing', async () => {
    const { stdout } = await withoutChanges(shape, () => konverge('adopt', '--check', '--json'));
    expect(stdout).toMatch(/nginx-proxy.*restart etcd/s);
  });

  it('adopt restores the kubelet of the first node if the new one does not start, and stops', async () => {
    const broken = 'kubeadm.kubeletExtraArgs.config-dir=/missing';
    expect(tryKonverge('adopt', '--json', '-e', broken).failures).toMatchObject([{ host: 'xn02' }]);
    await waitUntil('the kubelet is healthy', 60, () => ssh('xn02', 'curl -s 127.0.0.1:10248/healthz || :') === 'ok');
    expect(ssh('xn02', 'pgrep -a kubelet')).toMatch(/\/usr\/local\/bin\/kubelet .*kubelet-config\.yaml/);
  });

  it('adopt restarts no pod although it is killed five times', async () => {
    const pods = listPods(shape);
    const kills = [
      'nginx-proxy.yml',
      'kubeadm kubelet kubectl',
      '/etc/etcd/pki/member.crt',
      'restart the kubelet',
      '"static-pod"',
    ];
    await adoptUnderLoad(shape, kills);
    expect(listPods(shape)).toBe(pods);
    expectNoChanges('site');
  });

  testOperations(shape, 'cluster.local', 'xn04');

  it('every worker still serves the API at localhost, and rotate-key replaces the key', () => {
    expect((['xn02', 'xn04'] as const).map(askLocalhost)).toEqual(['ok', 'ok']);
    konverge('rotate-key', '--json');
    expect(ssh('xn01', `grep -o 'name: .*' ${encryptionFile}`)).toMatch(/^name: key-\d+T\S+$/);
  });
});
