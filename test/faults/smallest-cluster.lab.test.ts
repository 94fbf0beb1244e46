/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [cluster/features/backup.ts, cluster/features/firewall, cluster/features/security, kube/backup, roles/backup,
   roles/backup-schedule, roles/firewalld, roles/restore, roles/secrets-encryption]
proves:
  Encryption, scheduled backups and an active firewalld with default vars: cluster with stubs
*/

import { execFileSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import {
  expectConverged,
  expectWorkingCluster,
  kubectlIn,
  resetHosts,
  run,
  shortenLookups,
  statusOf,
} from '../e2e/cluster.ts';
import { ssh } from '../e2e/site.ts';
import { sshArguments } from '../lab/identity.ts';
import { hostsOf, type Shape } from '../lab/shape.ts';
import { tempDir } from '../support/resource-harness.ts';

/** The protections of a new cluster whose vars ask for none. The worker's pod traffic must pass both firewalls. */

const [controlPlane, worker] = ['mn01', 'wn01'] as const;
const shape: Shape = { controlPlane: [controlPlane], workers: [worker] };
const folder = '/var/lib/konverge/backups';
const canary = 'smallest-cluster-canary';

const kubectl = (args: string): string => kubectlIn(shape, args.split(' '));

function expectTrafficThroughFirewalls(): void {
  for (const host of hostsOf(shape)) {
    const state = ssh(host, 'systemctl is-active firewalld; systemctl is-enabled firewalld; firewall-cmd --state; :');
    expect(state, `firewalld on ${host}`).toBe('active\nenabled\nrunning');
  }
  expectWorkingCluster(shape, { from: controlPlane, to: worker, tolerateControlPlane: true });
}

beforeAll(() => {
  resetHosts(shape);
  for (const host of hostsOf(shape)) {
    shortenLookups(host);
    ssh(
      host,
      `apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends firewalld &&
systemctl enable --now firewalld && timeout 60 sh -c 'until firewall-cmd --state; do sleep 1; done'`,
    );
  }
}, 900_000);

it('site builds a cluster with working pod traffic, and firewalld stays active', () => {
  run(shape, 'site');
  expectTrafficThroughFirewalls();
  expectConverged(shape);
});

it('a Secret is not readable in etcd', () => {
  kubectl(`create secret generic test --from-literal=password=${canary}`);
  kubectl(`create configmap test --from-literal=password=${canary}`);
  const pki = '/etc/kubernetes/pki/etcd';
  const login = `--cacert ${pki}/ca.crt --cert ${pki}/peer.crt --key ${pki}/peer.key`;
  const readStored = (resource: string): string =>
    kubectl(`-n kube-system exec etcd-${controlPlane} -- etcdctl ${login} get /registry/${resource}/default/test`);
  expect(readStored('configmaps')).toContain(canary);
  expect(readStored('secrets')).toContain('k8s:enc:');
  expect(readStored('secrets')).not.toContain(canary);
});

it("the default timer's backup restores the Secret", async () => {
  expect(ssh(controlPlane, 'systemctl is-active konverge-backup.timer || :')).toBe('active');
  expect(ssh(controlPlane, 'systemctl cat konverge-backup.timer')).toContain('OnCalendar=01:30');
  ssh(controlPlane, 'systemctl start konverge-backup.service || { journalctl -n 30 -u konverge-backup; exit 1; }');
  const name = ssh(controlPlane, `ls ${folder} | tail -n 1`);
  const file = join(await tempDir(), name);
  const download = [...sshArguments(controlPlane), `cat ${folder}/${name}`];
  writeFileSync(file, execFileSync('ssh', download, { maxBuffer: 1 << 28 }));

  kubectl('delete secret test');
  kubectl('create configmap after');
  run(shape, 'restore', '--from', file, '--yes', 'lab');
  expect(atob(kubectl('get secret test -o jsonpath={.data.password}'))).toBe(canary);
  expect(kubectl('get configmap after --ignore-not-found -o name')).toBe('');
  expectTrafficThroughFirewalls();
});

it("a backup on the controller has the cluster's id, and status counts no other", async () => {
  const directory = await tempDir();
  const args = ['-e', `backup.directory=${directory}`, '-e', 'backup.keep=1'];
  const other = 'lab-2099-01-01T000000Z-00000000.tgz';
  writeFileSync(join(directory, other), '');
  expect(statusOf(shape, ...args).findings).toContain('warning: there is no backup');

  run(shape, 'backup', ...args);
  const id = kubectl('get namespace kube-system -o jsonpath={.metadata.uid}').slice(0, 8);
  expect(statusOf(shape, ...args).status.backup?.file).toMatch(new RegExp(`Z-${id}\\.tgz$`));
  expect(readdirSync(directory)).toContain(other);
});
