/* evidence
needs: own hosts
keepsDefaultCluster: true
covers:
  [cluster/features/endpoint, cluster/features/upgrade, commands/init, entries, kube/control-plane, kube/drain,
   kube/endpoint, kube/etcd, kube/kubeadm, kube/network, kube/upgrade, playbooks/init.ts, playbooks/kubeconfig.ts,
   playbooks/reset.ts, playbooks/site.ts, playbooks/upgrade.ts, roles/calico, roles/chrony, roles/cni-plugins,
   roles/containerd, roles/crictl, roles/firewalld,
   roles/hostname, roles/kube-images, roles/kube-packages, roles/kubeadm-init,
   roles/kubeadm-join, roles/kubeadm-package, roles/kubeadm-reset, roles/kubeadm-upgrade, roles/kubelet-upgrade,
   roles/local-haproxy, roles/node-drained, roles/package-repos, roles/preflight, roles/runc, roles/swap, roles/sysctl,
   roles/upgrade-preflight, scripts/build, starter/cluster]
proves:
  Installation from the package, node-local API endpoint: cluster with stubs
  Upgrade to the next minor version: cluster with stubs
  Reset: cluster with stubs
  Hosts with dnf and firewalld: cluster with stubs
*/

import { spawnSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { describe, expect, it, vi } from 'vitest';
import { parseVersion } from '../../lib/internal.ts';
import { atMoment, killAt } from '../faults/kill-playbook.ts';
import { kubernetes } from '../lab/layout.ts';
import { overrides } from '../lab/overrides.ts';
import { editHosts } from '../lab/quick-start.ts';
import { addressIn } from '../lab/shape.ts';
import { listCalicoLeftovers } from './calico.ts';
import {
  cp1,
  createProjectOnBareHosts,
  expectWorkingCluster,
  machines,
  readSecret,
  readSecretKey,
  resetCluster,
  setVersion,
  shape,
  withoutFailedRequest,
  worker1,
} from './packaged-cluster.ts';
import { expectNoChanges, konverge, konvergeArgs, kubectl, project, tryKonverge } from './project.ts';
import { ssh } from './site.ts';

/**
 * Installs, upgrades and resets a cluster. The steps run in order; `-t` repeats one on the existing cluster.
 * The release scenario `quick-start` runs the other commands on such a cluster.
 */

/** KONVERGE_LAB_PROGRAMS can have a version without its predecessor. */
const canUpgrade = parseVersion(kubernetes.default).minor - parseVersion(kubernetes.previousMinor).minor === 1;
const firstVersion = canUpgrade ? kubernetes.previousMinor : kubernetes.default;

describe('install', () => {
  it('init creates the project, for hosts of two families in two subnets that have IP forwarding off', () => {
    // KONVERGE_LAB_SYSTEMS still selects the system of the other two hosts.
    vi.stubEnv('KONVERGE_LAB_SYSTEMS', `${process.env['KONVERGE_LAB_SYSTEMS'] ?? ''},${cp1}=el9,${worker1}=el9`);
    createProjectOnBareHosts(firstVersion);
    for (const name of [cp1, worker1]) expect(ssh(name, 'sh --version')).toContain('GNU bash, version 5.1.');
    expect(machines.map((name) => ssh(name, 'cat /proc/sys/net/ipv4/ip_forward'))).toEqual(machines.map(() => '0'));
    expect(ssh(cp1, `ping -c 1 ${addressIn(shape, worker1)}`)).toContain('ttl=63');
  });

  it('site builds the cluster as a sudo user, and prints the kubeconfig command', () => {
    const { stdout, stderr } = konverge('site');
    expect(stdout + stderr).toContain('npx konverge kubeconfig');
    expect(ssh(worker1, 'journalctl --no-pager -q -t sudo')).toMatch(/ops : .*USER=root/);
    // The vars do not set firewall, and these hosts came with an active firewalld.
    for (const name of [cp1, worker1]) expect(ssh(name, 'firewall-cmd --query-service=konverge')).toBe('yes');
    expectNoChanges('site');
  });

  it('the fetched kubeconfig is private and ignored by git, and the cluster runs a workload', () => {
    konverge('kubeconfig');
    expect(statSync(`${project}/kubeconfig`).mode & 0o777).toBe(0o600);
    expect(spawnSync('sh', ['-c', 'git init -q && git check-ignore kubeconfig'], { cwd: project }).status).toBe(0);
    expectWorkingCluster(firstVersion);
  });

  it('every host reaches the API through its own haproxy', () => {
    const request = "curl -sk --max-time 5 -w ' from %{remote_ip}' https://k8s-api.internal:6443/readyz";
    expect(machines.map((name) => ssh(name, request))).toEqual(machines.map(() => 'ok from 127.0.0.10'));
  });

  it.each([
    [
      'a worker in controlPlane',
      "controlPlane: ['cp1', 'cp2', 'cp3']",
      "controlPlane: ['cp1', 'cp2', 'worker1']",
      ['cp3', 'worker1'],
    ],
    [
      'a new address',
      `'${addressIn(shape, worker1)}', ssh }`,
      `'10.78.0.45', ssh: { ...ssh, host: '${addressIn(shape, worker1)}' } }`,
      ['worker1'],
    ],
  ])('site refuses %s before any role runs', (_, from, to, hosts) => {
    const readPods = () => kubectl('-n kube-system get pods -o jsonpath={.items[*].metadata.uid}');
    const pods = readPods();
    editHosts(project, (text) => text.replace(from, to));
    const { code, failures, resources } = tryKonverge('site', '--json');
    editHosts(project, (text) => text.replace(to, from));
    expect([code, failures.map(({ host }) => host), resources]).toEqual([2, hosts, []]);
    expect(readPods()).toBe(pods);
  });

  it('Calico has no Typha', () => {
    expect(kubectl('-n kube-system get deployment calico-typha --ignore-not-found -o name')).toBe('');
  });

  it('a Secret is encrypted in etcd', () => {
    kubectl('create secret generic test --from-literal=password=canary');
    expect(readSecretKey()).not.toBe('');
  });
});

it.runIf(canUpgrade)(
  'upgrade moves to the next minor version, although it is killed once',
  { timeout: 40 * 60_000 },
  async () => {
    setVersion(kubernetes.default);
    await withoutFailedRequest('upgrade', async () => {
      const moment = 'kubelet-upgrade cp2';
      const killed = await killAt(atMoment([moment]), konvergeArgs('upgrade', '--json'), project);
      expect(killed).toEqual({ killedAt: moment, failures: [] });
      const { stdout } = konverge('upgrade', '--json', '-e', 'drain.pauseSeconds=1');
      expect(stdout).toContain('gate after worker1');
    });
    expectWorkingCluster();
    expect(readSecret()).toBe('canary');
    for (const name of shape.controlPlane) {
      const server = `https://${addressIn(shape, name)}:6443`;
      expect(kubectl(`--server ${server} get --raw /version`)).toContain(`"v${kubernetes.default}"`);
    }
  },
);

it('reset removes Kubernetes from every host, and a second run changes nothing', () => {
  const { stdout, leftovers } = resetCluster();
  expect(leftovers).toEqual(['', '', '', '']);
  expect(machines.map(listCalicoLeftovers)).toEqual(['', '', '', '']);
  const usesCalico = !('network' in overrides);
  expect(stdout.includes('until worker1 reboots, the network plugin leaves its IP sets')).toBe(usesCalico);
});
