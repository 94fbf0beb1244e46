import { rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect } from 'vitest';
import { withApiClient } from '../faults/api-client.ts';
import { kubernetes } from '../lab/layout.ts';
import { overrides } from '../lab/overrides.ts';
import { createProject, kubectl as kubectlIn, pack, setVars } from '../lab/quick-start.ts';
import { addressIn, hostsOf, type Shape } from '../lab/shape.ts';
import { callWorkload } from '../lab/workload.ts';
import { resetHosts } from './cluster.ts';
import { expectNoChanges, konverge, kubectl, project } from './project.ts';
import { ssh } from './site.ts';

/** The highly available cluster of the README's quick start: the packed package, node-local mode, two routed subnets. */

export const [cp1, cp2, cp3, worker1] = ['xn01', 'xn02', 'xn03', 'xn04'] as const;
export const shape: Shape = { controlPlane: [cp1, cp2, cp3], workers: [worker1], routed: [cp3, worker1] };
export const machines = hostsOf(shape);

export function setVersion(version: string): void {
  // Starting with etcd's intermediate release saves three restarts. The release scenario `quick-start` has them.
  const etcd = version.startsWith('1.33.') ? { etcdImage: { imageTag: '3.5.32-0' } } : {};
  setVars(project, {
    versions: { ...overrides.versions, kubernetes: version },
    kubeadm: { ...overrides.kubeadm, ...etcd },
  });
}

/**
 * Resets the hosts, and creates the project with this Kubernetes version.
 * KONVERGE_LAB_SOURCE is an archive or a git URL to install from.
 */
export function createProjectOnBareHosts(version: string): void {
  resetHosts(shape);
  rmSync(dirname(project), { recursive: true, force: true });
  createProject(project, process.env['KONVERGE_LAB_SOURCE'] ?? pack(dirname(project)), shape);
  setVersion(version);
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
export function readSecretKey(): string {
  const stored = etcdctl('get /registry/secrets/default/test');
  expect(stored).not.toContain('canary');
  return /k8s:enc:secretbox:v1:([^:]+):/.exec(stored)?.[1] ?? '';
}

export const readSecret = (): string => atob(kubectl('get secret test -o jsonpath={.data.password}'));

export function expectWorkingCluster(version: string = kubernetes.default): void {
  expect(readNodes()).toEqual(['cp1', 'cp2', 'cp3', 'worker1'].map((name) => `${name} Ready v${version}`));
  expect(readMembers()).toEqual(['cp1', 'cp2', 'cp3']);
  const acrossSubnets = { from: 'cp1', to: 'worker1', tolerateControlPlane: true };
  expect(callWorkload((args, input) => kubectlIn(project, args, input), acrossSubnets)).toBe('Hello from worker1');
}

/** Runs a step under a client that does not retry, and then expects site to change nothing. */
export async function withoutFailedRequest(title: string, step: () => unknown): Promise<void> {
  const servers = shape.controlPlane.map((name) => `https://${addressIn(shape, name)}:6443`);
  const slow = ['upgrade', 'renew'].includes(title) && { slowAt: servers };
  const { failed, leaderChanged, requests } = await withApiClient({ on: worker1, ...slow }, title, step);
  expect(failed).toEqual([]);
  // Only the upgrade has API servers before 1.34. It moves the leader up to four times, each within a few milliseconds.
  expect(leaderChanged.length).toBeLessThanOrEqual(title === 'upgrade' ? 2 : 0);
  expect(requests).toBeGreaterThan(5);
  expectNoChanges('site');
}

/** Resets the whole cluster, and expects a second run to change nothing. Returns the output, and what is left on each host. */
export function resetCluster(): { readonly stdout: string; readonly leftovers: readonly string[] } {
  const reset = ['--whole-cluster', '--yes', 'kubernetes'];
  const { stdout } = konverge('reset', '--json', ...reset);
  const listLeftovers = `ss -Hltn sport = :6443; pgrep -l 'kube|etcd'; ls -d /etc/kubernetes/*.conf /var/lib/etcd/* 2>/dev/null; :`;
  const leftovers = machines.map((name) => ssh(name, listLeftovers));
  expectNoChanges('reset', ...reset);
  return { stdout, leftovers };
}
