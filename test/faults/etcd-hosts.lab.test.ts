/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [cluster/features/endpoint, cluster/features/etcd.ts, cluster/features/upgrade, kube/backup, kube/certificates,
   kube/control-plane, kube/drain, kube/endpoint, kube/etcd, kube/upgrade, playbooks/backup.ts, playbooks/patch.ts,
   playbooks/renew.ts, playbooks/restore.ts, playbooks/upgrade.ts, roles/backup, roles/etcd, roles/etcd-client,
   roles/etcd-intermediate, roles/haproxy, roles/keepalived, roles/kube-certificates, roles/kubeadm-package,
   roles/kubeadm-upgrade, roles/kubelet-upgrade, roles/node-drained, roles/os-patch, roles/restore,
   roles/upgrade-preflight]
proves:
  External etcd on its own hosts: cluster with stubs
  Operating system updates with a virtual IP and external etcd: cluster with stubs
*/

import { rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { changed, lab, labInventory, listBoots, playbook, site, ssh } from '../e2e/site.ts';
import { runStatus } from '../e2e/status.ts';
import { type HostName, hostNames, hosts, kubernetes, pauseImage, versionArgs } from '../lab/layout.ts';
import { mirroredVersions } from '../lab/releases.ts';
import { topology } from '../lab/variants/etcd-hosts.ts';
import { withApiClient } from './api-client.ts';
import { destroyEtcdData } from './destroy-etcd.ts';
import { expectedVersions, readVersions, startApiPoller, stopApiPoller } from './observers.ts';
import { installOldPackage } from './patch-package.ts';

/** External etcd on dedicated hosts: installation, upgrade, restore, certificate renewal and patch, with a virtual IP. */

const succeeded = { code: 0, failures: [] };
const [oldest, next] = kubernetes.older;
const baseArgs = [...labInventory('etcd-hosts'), ...versionArgs(next)];
const run = (name: string, ...args: readonly string[]) => playbook(`playbooks/${name}.ts`, ...baseArgs, ...args);
const kubectl = (args: string): string => ssh('mn01', `kubectl --kubeconfig /etc/kubernetes/admin.conf ${args}`);

const etcdVersions = (): readonly string[] => {
  const pki = '/etc/etcd/pki';
  const files = `--cacert=${pki}/ca.crt --cert=${pki}/member.crt --key=${pki}/member.key`;
  return topology.etcd.map((name) =>
    ssh(name, `etcdctl --endpoints=https://${hosts[name].address}:2379 ${files} endpoint status | cut -d, -f3`).trim(),
  );
};

/** Returns the serial number of the certificate that a server presents. */
const servedSerial = (name: HostName, port: number): string =>
  ssh(
    'mn02',
    `openssl s_client -connect ${hosts[name].address}:${port} </dev/null 2>/dev/null | openssl x509 -noout -serial`,
  );

it('site builds a cluster with an older etcd and short-lived certificates', () => {
  lab('reset', ...hostNames);
  const older = [...versionArgs(oldest), '-e', 'versions.etcd=3.4.23', '-e', 'etcd.certificateDays=120'];
  expect(site(...labInventory('etcd-hosts'), ...older)).toMatchObject(succeeded);
  expect(readVersions(topology)).toEqual(expectedVersions(oldest, topology));
  expect(etcdVersions()).toEqual(topology.etcd.map(() => '3.4.23'));
  expect(ssh('mn03', 'command -v kubelet containerd || echo none')).toBe('none');
});

it('upgrade moves etcd and then Kubernetes to the next minor version without a failed request', () => {
  startApiPoller();
  const upgraded = run('upgrade');
  const requests = stopApiPoller();
  process.stdout.write(`upgraded in ${upgraded.seconds.toFixed(0)} s; ${JSON.stringify(requests)}\n`);
  expect(upgraded).toMatchObject(succeeded);
  expect(requests.failed).toEqual([]);
  expect(readVersions(topology)).toEqual(expectedVersions(next, topology));
  expect(etcdVersions()).toEqual(topology.etcd.map(() => mirroredVersions('etcd').at(-1)));
  // Its certificates had 120 days left, and now have a year.
  const lasts = (path: string): string => `openssl x509 -in ${path} -noout -checkend ${300 * 86_400}`;
  for (const name of topology.etcd) expect(ssh(name, lasts('/etc/etcd/pki/member.crt'))).toContain('will not expire');
  for (const name of topology.controlPlane)
    expect(ssh(name, lasts('/etc/kubernetes/etcd-client/client.crt'))).toContain('will not expire');
  expect(changed(run('site'))).toEqual([]);
});

it('etcd does not reinitialize after all members lose their data, and restore recovers it', async () => {
  kubectl('create configmap before --from-literal=x=y');
  expect(run('backup')).toMatchObject(succeeded);
  const { file = '' } = runStatus(...baseArgs).status.backup ?? {};
  kubectl('create configmap after --from-literal=x=y');
  await destroyEtcdData(topology.etcd);
  expect(runStatus(...baseArgs).status.exitCode).not.toBe(0);
  expect(topology.etcd.map((name) => ssh(name, 'ls /var/lib/etcd/member/wal 2>/dev/null || :'))).toEqual(['', '', '']);

  const restored = run('restore', '--from', file, '--yes', 'lab');
  rmSync(file);
  process.stdout.write(`restored in ${restored.seconds.toFixed(0)} s\n`);
  expect(restored).toMatchObject(succeeded);
  expect(kubectl('get configmap before after --ignore-not-found -o name')).toBe('configmap/before');
  // The controller manager, the scheduler and the kubelets must all work.
  kubectl(`create deployment smoke-test --image=${pauseImage}`);
  expect(kubectl('rollout status deployment smoke-test --timeout=120s')).toContain('successfully rolled out');
  // The restore bumps the revision, which forces existing watchers to relist.
  expect(Number(kubectl('get deployment smoke-test -o jsonpath={.metadata.resourceVersion}'))).toBeGreaterThan(1e9);
  kubectl('delete deployment/smoke-test configmap/before');
  expect(changed(run('site'))).toEqual([]);
});

it('renew replaces the etcd member and client certificates without a failed request', () => {
  const all = () => topology.etcd.map((name) => servedSerial(name, 2379));
  const clients = () =>
    topology.controlPlane.map((name) =>
      ssh(name, 'openssl x509 -in /etc/kubernetes/etcd-client/client.crt -noout -serial'),
    );
  const before = [...all(), ...clients()];
  startApiPoller();
  const renewed = run('renew', '--force');
  const requests = stopApiPoller();
  process.stdout.write(`renewed in ${renewed.seconds.toFixed(0)} s; ${JSON.stringify(requests)}\n`);
  expect(renewed).toMatchObject(succeeded);
  expect(requests.failed).toEqual([]);
  expect([...all(), ...clients()].filter((serial) => before.includes(serial))).toEqual([]);
  // The open connections of an API server keep the old client certificate.
  for (const name of topology.controlPlane) {
    expect(changed(renewed)).toContain(`${name} kube-certificates certificates-in-use control plane`);
  }
  expect(changed(run('renew'))).toEqual([]);
  expect(changed(run('site'))).toEqual([]);
});

it('patch reboots the etcd hosts and the holders of the virtual IP without a failed request', async () => {
  for (const name of new Set([...topology.etcd, ...topology.controlPlane])) installOldPackage(name);
  const { failed } = await withApiClient({ on: 'wn01' }, 'patch', () => expect(run('patch')).toMatchObject(succeeded));
  expect(failed).toEqual([]);
  expect(hostNames.map((name) => listBoots(name).length)).toEqual([2, 2, 2, 1, 2]);
  expect(runStatus(...baseArgs).status.vip.holders).toHaveLength(1);
  expect(changed(run('site'))).toEqual([]);
});
