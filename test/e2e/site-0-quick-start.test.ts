import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { hostNames } from '../lab/layout.ts';
import type * as QuickStart from '../lab/quick-start.ts';
import { env, lab, ssh } from './site.ts';

/** The README's quick start, from the packed package to a workload. KONVERGE_LAB_SOURCE installs from a git URL instead. */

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
  lab('up');
  lab('reset', ...hostNames);
  // Imported only now: the overrides are read from the lock file that `up` writes.
  steps = await import('../lab/quick-start.ts');
  steps.createProject(project, process.env['KONVERGE_LAB_SOURCE'] ?? steps.pack(folder));
});

afterAll(() => rmSync(folder, { recursive: true }));

it('the hosts start with IP forwarding off', () => {
  expect(hostNames.map((name) => ssh(name, 'cat /proc/sys/net/ipv4/ip_forward'))).toEqual(hostNames.map(() => '0'));
});

it('site builds the cluster as a sudo user, and prints the kubeconfig command', () => {
  expect(konverge('site')).toContain('npx konverge kubeconfig');
  expect(ssh('wn01', 'journalctl --no-pager -q -t sudo')).toMatch(/ops : .*USER=root/);
});

it('the fetched kubeconfig is private, ignored by git, and lists five Ready nodes', () => {
  konverge('kubeconfig');
  expect(statSync(join(project, 'kubeconfig')).mode & 0o777).toBe(0o600);
  expect(spawnSync('sh', ['-c', 'git init -q && git check-ignore kubeconfig'], { cwd: project }).status).toBe(0);
  expect(steps.kubectl(project, ['get', 'nodes']).match(/ Ready /g)).toHaveLength(5);
});

it('a pod on one worker resolves a Service name and gets an answer from a pod on the other', () => {
  expect(steps.callWorkload(project)).toBe('Hello from worker2');
});

it('a second run changes nothing', () => {
  const second = konverge('site', '--json');
  expect(second).toContain('"status":"ok"');
  expect(second).not.toContain('"status":"changed"');
});
