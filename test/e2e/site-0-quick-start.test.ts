import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { hostNames } from '../lab/layout.ts';
import type * as QuickStart from '../lab/quick-start.ts';
import { quickStart } from '../lab/shape.ts';
import { resetHosts } from './cluster.ts';
import { env, lab, ssh } from './site.ts';

/**
 * The README's quick start, from the packed package to a workload: node-local mode, on five hosts in two routed subnets.
 * KONVERGE_LAB_SOURCE installs from a git URL instead.
 */

const folder = mkdtempSync(join(tmpdir(), 'konverge-quick-start-'));
const project = join(folder, 'my-cluster');
let steps: typeof QuickStart;

function konverge(...args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync('npx', ['konverge', ...args], {
    cwd: project,
    encoding: 'utf8',
    env: env(),
  });
  if (status !== 0) throw new Error(`konverge ${args.join(' ')} exited with ${status}:\n${stdout}${stderr}`);
  return stdout + stderr;
}

beforeAll(async () => {
  lab('up', 'mn01');
  resetHosts(quickStart);
  // Imported only now: the overrides are read from the lock file that `up` writes.
  steps = await import('../lab/quick-start.ts');
  steps.createProject(project, process.env['KONVERGE_LAB_SOURCE'] ?? steps.pack(folder));
});

afterAll(() => rmSync(folder, { recursive: true }));

it('the hosts start with IP forwarding off', () => {
  expect(hostNames.map((name) => ssh(name, 'cat /proc/sys/net/ipv4/ip_forward'))).toEqual(hostNames.map(() => '0'));
});

it('a router is between the two workers', () => {
  expect(ssh('wn01', 'ping -c 1 10.78.0.200')).toContain('ttl=63');
});

it('site builds the cluster as a sudo user, and prints the kubeconfig command', () => {
  expect(konverge('site')).toContain('npx konverge kubeconfig');
  expect(ssh('wn01', 'journalctl --no-pager -q -t sudo')).toMatch(/ops : .*USER=root/);
});

it('the fetched kubeconfig is private, ignored by git, and lists five Ready nodes, three of the control plane', () => {
  konverge('kubeconfig');
  expect(statSync(join(project, 'kubeconfig')).mode & 0o777).toBe(0o600);
  expect(spawnSync('sh', ['-c', 'git init -q && git check-ignore kubeconfig'], { cwd: project }).status).toBe(0);
  expect(steps.kubectl(project, ['get', 'nodes']).match(/ Ready /g)).toHaveLength(5);
  expect(steps.kubectl(project, ['get', 'nodes']).match(/ control-plane /g)).toHaveLength(3);
});

it('every host reaches the API through its own haproxy', () => {
  for (const name of hostNames) {
    const request = "curl -sk --max-time 5 -w ' from %{remote_ip}' https://k8s-api.internal:6443/readyz";
    expect(ssh(name, request)).toBe('ok from 127.0.0.10');
  }
});

it('etcd has three voting members', () => {
  const pki = '/etc/kubernetes/pki/etcd';
  const etcdctl = `etcdctl --cacert ${pki}/ca.crt --cert ${pki}/peer.crt --key ${pki}/peer.key member list`;
  const members = steps.kubectl(project, `-n kube-system exec etcd-cp2 -- ${etcdctl}`.split(' ')).split('\n');
  expect(members).toEqual(Array.from({ length: 3 }, () => expect.stringMatching(/, started, .*, false$/)));
});

it('a Secret is encrypted in etcd', () => {
  steps.kubectl(project, ['create', 'secret', 'generic', 'test', '--from-literal=password=canary']);
  const pki = '/etc/kubernetes/pki/etcd';
  const etcdctl = `etcdctl --cacert ${pki}/ca.crt --cert ${pki}/peer.crt --key ${pki}/peer.key get /registry/secrets/default/test`;
  const stored = steps.kubectl(project, `-n kube-system exec etcd-cp2 -- ${etcdctl}`.split(' '));
  expect([stored.includes('k8s:enc:secretbox:'), stored.includes('canary')]).toEqual([true, false]);
});

it('a pod on one worker resolves a Service name and gets an answer from a pod on the other', () => {
  expect(steps.callWorkloadIn(project)).toBe('Hello from worker2');
});

it('a second run changes nothing', () => {
  const second = konverge('site', '--json');
  expect(second).toContain('"status":"ok"');
  expect(second).not.toContain('"status":"changed"');
});
