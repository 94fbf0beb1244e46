/* evidence
needs: default cluster
keepsDefaultCluster: true
covers:
  [kube/backup, kube/etcd, playbooks/backup.ts, playbooks/restore.ts, roles/backup, roles/kubeadm-init, roles/restore]
proves:
  Restore on new machines: cluster with stubs
*/

import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { kubectl, listNodes } from '../e2e/leaving.ts';
import { changed, lab, playbook, site, ssh } from '../e2e/site.ts';
import { runStatus } from '../e2e/status.ts';
import { sshArguments } from '../lab/identity.ts';
import { groups, hostNames } from '../lab/layout.ts';

/** Recovers a cluster on new machines from a backup, following docs/operations/backup-restore.md. */

const succeeded = { code: 0, failures: [] };
const withoutNetwork = [
  '--skip-tags',
  'network,network-manifest,calico,network-ready,kube-proxy-removal,addons,verify',
];
const podSubnetOf = (name: string): string => kubectl(`get node ${name} -o jsonpath={.spec.podCIDR}`);

it('new machines use the CA from the backup, and restore recovers the objects', () => {
  kubectl('create configmap before --from-literal=x=y');
  expect(playbook('playbooks/backup.ts')).toMatchObject(succeeded);
  const { file = '' } = runStatus().status.backup ?? {};
  const ca = ssh('mn02', 'cat /etc/kubernetes/pki/ca.crt');
  const subnets = hostNames.map(podSubnetOf);
  const [earlyWorker] = groups.workers.toSorted((a, b) => podSubnetOf(a).localeCompare(podSubnetOf(b)));
  lab('reset', ...hostNames);

  const unpack = 'mkdir -p /etc/kubernetes && tar -xz -C /etc/kubernetes pki';
  expect(spawnSync('ssh', [...sshArguments('mn01'), unpack], { input: readFileSync(file) }).status).toBe(0);
  // Subnets are assigned in the order of the joins, so this worker gets another one than in the backup.
  const others = hostNames.filter((name) => name !== earlyWorker).join(',');
  expect(site(...withoutNetwork, '--limit', others)).toMatchObject(succeeded);
  expect(site(...withoutNetwork)).toMatchObject(succeeded);
  expect(hostNames.map(podSubnetOf)).not.toEqual(subnets);
  expect(ssh('mn03', 'cat /etc/kubernetes/pki/ca.crt')).toBe(ca);
  const restored = playbook('playbooks/restore.ts', '--from', file, '--yes', 'lab');
  rmSync(file);
  expect(restored).toMatchObject(succeeded);
  expect(kubectl('get configmap before -o name')).toBe('configmap/before');
  expect(listNodes()).toEqual(hostNames);
  expect(hostNames.map(podSubnetOf)).toEqual(subnets);
  expect(site()).toMatchObject(succeeded);
});

it('site changes nothing afterwards', () => {
  kubectl('delete configmap before');
  for (const name of groups.controlPlane) ssh(name, 'rm -rf /var/lib/etcd/member.before-*');
  const run = site();
  expect(run).toMatchObject(succeeded);
  expect(changed(run)).toEqual([]);
});
