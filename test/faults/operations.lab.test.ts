/* evidence
needs: own hosts
keepsDefaultCluster: true
covers:
  [cluster/features/endpoint, kube/backup, kube/certificates, kube/control-plane, kube/drain, kube/encryption,
   kube/endpoint, kube/etcd, kube/kubeadm, playbooks/backup.ts, playbooks/patch.ts, playbooks/remove.ts,
   playbooks/renew.ts, playbooks/reset.ts, playbooks/restore.ts, playbooks/rotate-key.ts, roles/backup,
   roles/kube-certificates, roles/kubeadm-join, roles/kubeadm-leave, roles/kubeadm-reset, roles/local-haproxy,
   roles/os-patch, roles/restore, roles/secrets-encryption]
proves:
  Renewal of certificates: cluster with stubs
  Encryption of Secrets, and key rotation: cluster with stubs
  Operating system updates with reboots: cluster with stubs
  Backup and restore: cluster with stubs
  Replacement of the first control-plane node: cluster with stubs
*/

import { statSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { waitUntil } from '../e2e/leaving.ts';
import {
  cp1,
  cp2,
  createProjectOnBareHosts,
  expectWorkingCluster,
  machines,
  readSecret,
  readSecretKey,
  resetCluster,
  shape,
  withoutFailedRequest,
  worker1,
} from '../e2e/packaged-cluster.ts';
import { expectNoChanges, konverge, konvergeArgs, kubectl, project, readStatus, tryKonverge } from '../e2e/project.ts';
import { lab, listBoots, ssh } from '../e2e/site.ts';
import { type ContainerName, kubernetes } from '../lab/layout.ts';
import { editHosts } from '../lab/quick-start.ts';
import { addressIn } from '../lab/shape.ts';
import { destroyEtcdData } from './destroy-etcd.ts';
import { atText, killAt } from './kill-playbook.ts';
import { installOldPackage, packageName } from './patch-package.ts';

/** Operates and recovers a cluster under a client. The steps run in order; `-t` repeats one on the existing cluster. */

/** For the time in which cp1, the server of the fetched kubeconfig, is down. */
const kubectlOnCp2 = 'kubectl --kubeconfig /etc/kubernetes/admin.conf';

it('site builds the cluster from the packed package', () => {
  createProjectOnBareHosts(kubernetes.default);
  konverge('site');
  konverge('kubeconfig');
  kubectl('create secret generic test --from-literal=password=canary');
  expect(readSecretKey()).not.toBe('');
});

describe('operate', () => {
  it('renew replaces the certificates that every API server and etcd member serves', async () => {
    const readSerial = (name: ContainerName, port: number): string =>
      ssh(name, `openssl s_client -connect 127.0.0.1:${port} </dev/null 2>/dev/null | openssl x509 -noout -serial`);
    const readSerials = () => shape.controlPlane.flatMap((name) => [readSerial(name, 6443), readSerial(name, 2379)]);
    const before = readSerials();
    await withoutFailedRequest('renew', () => konverge('renew', '--json', '--force'));
    expect(readSerials().filter((serial) => before.includes(serial))).toEqual([]);
  });

  it('rotate-key encrypts the Secret with a new key', async () => {
    const before = readSecretKey();
    await withoutFailedRequest('rotate-key', () => konverge('rotate-key', '--json'));
    expect(readSecretKey()).not.toBeOneOf([before, '']);
    expect(readSecret()).toBe('canary');
  });

  it('patch installs an update on a control-plane node, and reboots only that node', async () => {
    installOldPackage(cp1);
    await withoutFailedRequest('patch', () => konverge('patch', '--json'));
    expect(ssh(cp1, `dpkg-query -W ${packageName}`)).toBe(`${packageName}\t2`);
    expect(machines.map((name) => listBoots(name).length)).toEqual([2, 1, 1, 1]);
    expectWorkingCluster();
  });
});

describe('recover', () => {
  it('backup stores a private file on the controller, leaves nothing on the hosts, and appears in status', async () => {
    const startedAt = Date.now();
    kubectl('create configmap before');
    await withoutFailedRequest('backup', () => konverge('backup', '--json'));
    const { backup, findings } = readStatus();
    expect(findings.filter(({ severity }) => severity === 'error')).toEqual([]);
    expect(Date.parse(backup?.at ?? '')).toBeGreaterThan(startedAt);
    expect(statSync(backup?.file ?? '').mode & 0o777).toBe(0o600);
    for (const name of shape.controlPlane) expect(ssh(name, 'ls /var/lib/konverge/backup 2>/dev/null || :')).toBe('');
  });

  it('restore brings back the backup after every etcd member loses its data', async () => {
    const file = readStatus().backup?.file ?? '';
    kubectl('create configmap after');
    await destroyEtcdData(shape.controlPlane);
    konverge('restore', '--json', '--from', file, '--yes', 'kubernetes');
    expect(kubectl('get configmap before after --ignore-not-found -o name')).toBe('configmap/before');
    expect(readSecret()).toBe('canary');
    expectWorkingCluster();
    expectNoChanges('site');
  });

  it('site converges the other hosts after the first control-plane node is lost during patch', async () => {
    // While it installs an update, the node is drained and every haproxy has disabled its backend.
    installOldPackage(cp1);
    const installing = `Setting up ${packageName}`;
    const killed = await killAt(atText(installing), konvergeArgs('patch', '--json'), project);
    expect(killed).toEqual({ killedAt: installing, failures: [] });
    lab('cut', cp1);
    const state = `${kubectlOnCp2} get node cp1 --no-headers`;
    await waitUntil('cp1 is not Ready', 180, () => ssh(cp2, state).includes('NotReady'));
    const { code, recap, stdout } = tryKonverge('site', '--json');
    expect(stdout).toContain('the haproxy backend cp1 stays disabled');
    const summary = recap.map(({ host, changed, failed, unreachable }) => [host, unreachable || changed + failed]);
    expect(Object.fromEntries(summary)).toEqual({ cp1: true, cp2: 0, cp3: 0, worker1: 0 });
    expect(code).toBe(4);
  });

  it('remove and site replace that node with a new machine', async () => {
    const leaving = "cp1: { state: 'leaving', ";
    await withoutFailedRequest('replace', () => {
      editHosts(project, (text) => text.replace('cp1: { ', leaving));
      konverge('remove', '--json', '--yes', 'cp1');
      expect(ssh(worker1, 'cat /etc/haproxy/konverge.cfg')).not.toContain(addressIn(shape, cp1));
      expect(ssh(cp2, `${kubectlOnCp2} get nodes -o name`)).not.toContain('cp1');
      lab('reset', cp1);
      editHosts(project, (text) => text.replace(leaving, 'cp1: { '));
      konverge('site', '--json');
    });
    expectWorkingCluster();
  });
});

it('reset removes Kubernetes from every host, and keeps the data that restore set aside', () => {
  const { stdout, leftovers } = resetCluster();
  const setAside = /\/var\/lib\/etcd\/member\.before-[\w-]+(?= is kept)/.exec(stdout)?.[0];
  expect(leftovers).toEqual(['', setAside, setAside, '']);
});
