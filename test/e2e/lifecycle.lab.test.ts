/* evidence
needs: own hosts
keepsDefaultCluster: true
covers:
  [build, cluster/features/endpoint, cluster/features/upgrade, kube/backup, kube/certificates, kube/control-plane,
   kube/drain, kube/encryption, kube/endpoint, kube/etcd, kube/init, kube/kubeadm, kube/network, kube/upgrade,
   playbooks/backup.ts, playbooks/init.ts, playbooks/kubeconfig.ts, playbooks/patch.ts, playbooks/remove.ts,
   playbooks/renew.ts, playbooks/reset.ts, playbooks/restore.ts, playbooks/rotate-key.ts, playbooks/site.ts,
   playbooks/upgrade.ts, roles/backup, roles/calico, roles/chrony, roles/cni-plugins, roles/containerd, roles/crictl,
   roles/hostname, roles/kube-certificates, roles/kube-images, roles/kube-packages, roles/kubeadm-init,
   roles/kubeadm-join, roles/kubeadm-leave, roles/kubeadm-package, roles/kubeadm-reset, roles/kubeadm-upgrade,
   roles/kubelet-upgrade, roles/local-haproxy, roles/node-drained, roles/os-patch, roles/package-repos, roles/preflight,
   roles/restore, roles/runc, roles/secrets-encryption, roles/swap, roles/sysctl, roles/upgrade-preflight, starter]
proves:
  Installation from the package, node-local API endpoint: cluster with stubs
  Upgrade to the next minor version: cluster with stubs
  Renewal of certificates: cluster with stubs
  Encryption of Secrets, and key rotation: cluster with stubs
  Operating system updates with reboots: cluster with stubs
  Backup and restore: cluster with stubs
  Replacement of the first control-plane node: cluster with stubs
  Reset: cluster with stubs
*/

import { spawnSync } from 'node:child_process';
import { rmSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parseVersion } from '../../lib/internal.ts';
import { withApiClient } from '../faults/api-client.ts';
import { destroyEtcdData } from '../faults/destroy-etcd.ts';
import { atMoment, atText, killAt } from '../faults/kill-playbook.ts';
import { installOldPackage, packageName } from '../faults/patch-package.ts';
import { type ContainerName, kubernetes } from '../lab/layout.ts';
import { overrides } from '../lab/overrides.ts';
import { createProject, editHosts, kubectl as kubectlIn, pack, setVars } from '../lab/quick-start.ts';
import { addressIn, hostsOf, type Shape } from '../lab/shape.ts';
import { callWorkload } from '../lab/workload.ts';
import { resetHosts } from './cluster.ts';
import { waitUntil } from './leaving.ts';
import { expectNoChanges, konverge, konvergeArgs, kubectl, project, readStatus, tryKonverge } from './project.ts';
import { lab, listBoots, ssh } from './site.ts';

/**
 * A cluster from the README's quick start to its reset: the packed package, node-local mode, two routed subnets. The steps
 * run in order; `-t` repeats one on the existing cluster. KONVERGE_LAB_SOURCE installs from a git URL instead.
 */

const [cp1, cp2, cp3, worker1] = ['xn01', 'xn02', 'xn03', 'xn04'] as const;
const shape: Shape = { controlPlane: [cp1, cp2, cp3], workers: [worker1], routed: [cp3, worker1] };
const machines = hostsOf(shape);

/** For the time in which cp1, the server of the fetched kubeconfig, is down. */
const kubectlOnCp2 = 'kubectl --kubeconfig /etc/kubernetes/admin.conf';

/** KONVERGE_LAB_PROGRAMS can have a version without its predecessor. */
const canUpgrade = parseVersion(kubernetes.default).minor - parseVersion(kubernetes.previousMinor).minor === 1;
const firstVersion = canUpgrade ? kubernetes.previousMinor : kubernetes.default;

function setVersion(version: string): void {
  // Starting with etcd's intermediate release saves three restarts. test/faults/upgrade-minor.lab.test.ts has them.
  const etcd = version.startsWith('1.33.') ? { etcdImage: { imageTag: '3.5.32-0' } } : {};
  setVars(project, {
    versions: { ...overrides.versions, kubernetes: version },
    kubeadm: { ...overrides.kubeadm, ...etcd },
  });
}

function etcdctl(args: string): string {
  const pki = '/etc/kubernetes/pki/etcd';
  const login = `--cacert ${pki}/ca.crt --cert ${pki}/peer.crt --key ${pki}/peer.key`;
  return kubectl(`-n kube-system exec etcd-cp2 -- etcdctl ${login} ${args}`);
}

const readMembers = (): readonly string[] =>
  [...etcdctl('member list').matchAll(/, started, (\w+), .*, false$/gm)].map(([, name = '']) => name).toSorted();

/** Returns `NAME STATUS VERSION` for each Node. The status of a cordoned Node is `Ready,SchedulingDisabled`. */
const readNodes = (): readonly string[] =>
  kubectl('get nodes --no-headers')
    .split('\n')
    .map((line) => line.replace(/ +(\S+) .* /, ' $1 '));

/** Returns the name of the key that encrypts the test's Secret in etcd, or an empty string. */
function readSecretKey(): string {
  const stored = etcdctl('get /registry/secrets/default/test');
  expect(stored).not.toContain('canary');
  return /k8s:enc:secretbox:v1:([^:]+):/.exec(stored)?.[1] ?? '';
}

const readSecret = (): string => atob(kubectl('get secret test -o jsonpath={.data.password}'));

function expectWorkingCluster(version: string = kubernetes.default): void {
  expect(readNodes()).toEqual(['cp1', 'cp2', 'cp3', 'worker1'].map((name) => `${name} Ready v${version}`));
  expect(readMembers()).toEqual(['cp1', 'cp2', 'cp3']);
  const acrossSubnets = { from: 'cp1', to: 'worker1', tolerateControlPlane: true };
  expect(callWorkload((args, input) => kubectlIn(project, args, input), acrossSubnets)).toBe('Hello from worker1');
}

/** Runs a step under a client that does not retry, and then expects site to change nothing. */
async function withoutFailedRequest(title: string, step: () => unknown): Promise<void> {
  const servers = shape.controlPlane.map((name) => `https://${addressIn(shape, name)}:6443`);
  const slow = ['upgrade', 'renew'].includes(title) && { slowAt: servers };
  const { failed, requests } = await withApiClient({ on: worker1, ...slow }, title, step);
  expect(failed).toEqual([]);
  expect(requests).toBeGreaterThan(5);
  expectNoChanges('site');
}

describe('install', () => {
  it('init creates the project, for hosts in two subnets that have IP forwarding off', () => {
    resetHosts(shape);
    rmSync(dirname(project), { recursive: true, force: true });
    createProject(project, process.env['KONVERGE_LAB_SOURCE'] ?? pack(dirname(project)), shape);
    setVersion(firstVersion);
    expect(machines.map((name) => ssh(name, 'cat /proc/sys/net/ipv4/ip_forward'))).toEqual(machines.map(() => '0'));
    expect(ssh(cp1, `ping -c 1 ${addressIn(shape, worker1)}`)).toContain('ttl=63');
  });

  it('site builds the cluster as a sudo user, and prints the kubeconfig command', () => {
    const { stdout, stderr } = konverge('site');
    expect(stdout + stderr).toContain('npx konverge kubeconfig');
    expect(ssh(worker1, 'journalctl --no-pager -q -t sudo')).toMatch(/ops : .*USER=root/);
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

  it('a Secret is encrypted in etcd', () => {
    kubectl('create secret generic test --from-literal=password=canary');
    expect(readSecretKey()).not.toBe('');
  });
});

describe('operate', () => {
  it.runIf(canUpgrade)(
    'upgrade moves to the next minor version, although it is killed once',
    { timeout: 40 * 60_000 },
    async () => {
      setVersion(kubernetes.default);
      await withoutFailedRequest('upgrade', async () => {
        const moment = 'kubelet-upgrade cp2';
        const killed = await killAt(atMoment([moment]), konvergeArgs('upgrade', '--json'), project);
        expect(killed).toEqual({ killedAt: moment, failures: [] });
        const { stdout } = konverge('upgrade', '--json', '-e', 'drain.workloadSeconds=300');
        expect(stdout).toContain('gate after worker1');
      });
      expectWorkingCluster();
      for (const name of shape.controlPlane) {
        const server = `https://${addressIn(shape, name)}:6443`;
        expect(kubectl(`--server ${server} get --raw /version`)).toContain(`"v${kubernetes.default}"`);
      }
    },
  );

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

it('reset removes Kubernetes from every host, and a second run changes nothing', () => {
  const reset = ['--whole-cluster', '--yes', 'kubernetes'];
  const { stdout } = konverge('reset', '--json', ...reset);
  const listLeftovers = `ss -Hltn sport = :6443; pgrep -l 'kube|etcd'; ls -d /etc/kubernetes/*.conf /var/lib/etcd/* 2>/dev/null; :`;
  const setAside = /\/var\/lib\/etcd\/member\.before-[\w-]+(?= is kept)/.exec(stdout)?.[0];
  expect(machines.map((name) => ssh(name, listLeftovers))).toEqual(['', setAside, setAside, '']);
  expectNoChanges('reset', ...reset);
});
