/* evidence
needs: default cluster
keepsDefaultCluster: true
covers: [cluster/features/health, commands/status, playbooks/status.ts]
proves:
  Status of an unhealthy cluster: cluster with stubs
*/

import { afterAll, expect, it } from 'vitest';
import { changed, lab, site, ssh } from '../e2e/site.ts';
import { runStatus } from '../e2e/status.ts';
import { groups } from '../lab/layout.ts';
import { compareSnapshots, takeSnapshot } from '../lab/snapshot.ts';

/** The findings and exit codes of status.ts on an unhealthy cluster. */

const parked = '/root/kube-apiserver.yaml';
const manifest = '/etc/kubernetes/manifests/kube-apiserver.yaml';

afterAll(() => {
  for (const name of groups.controlPlane) ssh(name, `[ ! -e ${parked} ] || mv ${parked} ${manifest}`);
});

it('status reads a hundred hosts in less than 30 s and writes nothing', async () => {
  const snapshots = () => Promise.all((['mn01', 'wn02'] as const).map(takeSnapshot));
  const before = await snapshots();
  process.env['FLEET_HOSTS'] = '100';
  const largerNetworks = [
    'cluster.nodeNetwork=10.77.0.0/16',
    "kubeadm.controllerManagerExtraArgs.node-cidr-mask-size='26'",
  ];
  const args = largerNetworks.flatMap((setting) => ['-e', setting]);
  const { status, seconds } = runStatus('--inventory', 'test/bench/fleet/hosts.ts', ...args);
  process.stdout.write(`a hundred hosts in ${seconds.toFixed(1)} s\n`);
  expect((await snapshots()).flatMap((after, i) => compareSnapshots(before[i] ?? {}, after))).toEqual([]);
  expect(status.hosts.filter(({ reached }) => reached)).toHaveLength(100);
  expect(seconds).toBeLessThan(30);
});

it('status exits 4 if a control-plane node is off, and reports the other hosts', () => {
  lab('stop', 'mn02');
  try {
    const { status, findings, seconds } = runStatus();
    process.stdout.write(`${findings.join('\n')}\n${seconds.toFixed(1)} s\n`);
    expect(status.exitCode).toBe(4);
    expect(findings[0]).toMatch(/^error: mn02: unreachable: /);
    expect(findings).toContainEqual(expect.stringMatching(/etcd: mn02 is not healthy/));
    expect(status.nodes).toHaveLength(5);
    expect(status.vip.holders).toHaveLength(1);
    // The unreachable host accounts for 15 s.
    expect(seconds).toBeLessThan(30);
  } finally {
    lab('start', 'mn02');
  }
  const run = site();
  expect(run.failures).toEqual([]);
  expect(changed(run)).toEqual([]);
});

it('status exits 2 if no API server runs, and still reports each host', () => {
  for (const name of groups.controlPlane) ssh(name, `mv ${manifest} ${parked}`);
  for (const name of groups.controlPlane) {
    ssh(
      name,
      'n=0; while cat /proc/[0-9]*/comm 2>/dev/null | grep -qx kube-apiserver; do sleep 1; n=$((n+1)); [ $n -lt 90 ] || exit 1; done',
    );
  }
  const { status, findings, seconds } = runStatus();
  process.stdout.write(`${findings.join('\n')}\n${seconds.toFixed(1)} s\n`);
  expect(status.exitCode).toBe(2);
  expect(seconds).toBeLessThan(10);
  expect(findings).toContainEqual(expect.stringMatching(/no API server is ready/));
  expect(findings).toContainEqual(expect.stringMatching(/cannot query etcd/));
  expect(status.hosts.every(({ reached, certificate }) => reached && certificate !== undefined)).toBe(true);
  for (const name of groups.controlPlane) ssh(name, `mv ${parked} ${manifest}`);
  const run = site();
  expect(run.failures).toEqual([]);
  expect(changed(run)).toEqual([]);
});
