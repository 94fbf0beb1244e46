import { afterAll, expect, it } from 'vitest';
import { changed, lab, on, site } from '../e2e/site.ts';
import { statusNow } from '../e2e/status.ts';
import { groups } from '../lab/layout.ts';
import { compareSnapshots, takeSnapshot } from '../lab/snapshot.ts';

/** What status.ts says of a cluster that is not well, and that it ends as it should. */

const parked = '/root/kube-apiserver.yaml';
const manifest = '/etc/kubernetes/manifests/kube-apiserver.yaml';

afterAll(() => {
  for (const name of groups.controlPlane) on(name, `[ ! -e ${parked} ] || mv ${parked} ${manifest}`);
});

it('writes nothing, and looks at a hundred hosts in less than 30 s', async () => {
  const snapshots = () => Promise.all((['mn01', 'wn02'] as const).map(takeSnapshot));
  const before = await snapshots();
  process.env['FLEET_HOSTS'] = '100';
  const room = ['cluster.nodeNetwork=10.77.0.0/16', "kubeadm.controllerManagerExtraArgs.node-cidr-mask-size='26'"];
  const words = room.flatMap((each) => ['-e', each]);
  const { status, seconds } = statusNow('--inventory', 'test/bench/fleet/hosts.ts', ...words);
  process.stdout.write(`a hundred hosts in ${seconds.toFixed(1)} s\n`);
  expect((await snapshots()).flatMap((after, i) => compareSnapshots(before[i] ?? {}, after))).toEqual([]);
  expect(status.hosts.filter(({ reached }) => reached)).toHaveLength(100);
  expect(seconds).toBeLessThan(30);
});

it('a control plane is off: exit 4, and the rest is known', () => {
  lab('stop', 'mn02');
  try {
    const { status, findings, seconds } = statusNow();
    process.stdout.write(`${findings.join('\n')}\n${seconds.toFixed(1)} s\n`);
    expect(status.exitCode).toBe(4);
    expect(findings[0]).toMatch(/^error: mn02: it does not answer/);
    expect(findings).toContainEqual(expect.stringMatching(/etcd: mn02 is not healthy/));
    expect(status.nodes).toHaveLength(5);
    expect(status.vip.holders).toHaveLength(1);
    // 15 of them are for the host that is silent.
    expect(seconds).toBeLessThan(30);
  } finally {
    lab('start', 'mn02');
  }
  const run = site();
  expect(run.failures).toEqual([]);
  expect(changed(run)).toEqual([]);
});

it('no API server runs: exit 2, and each host still speaks for itself', () => {
  for (const name of groups.controlPlane) on(name, `mv ${manifest} ${parked}`);
  for (const name of groups.controlPlane) {
    on(
      name,
      'n=0; while cat /proc/[0-9]*/comm 2>/dev/null | grep -qx kube-apiserver; do sleep 1; n=$((n+1)); [ $n -lt 90 ] || exit 1; done',
    );
  }
  const { status, findings, seconds } = statusNow();
  process.stdout.write(`${findings.join('\n')}\n${seconds.toFixed(1)} s\n`);
  expect(status.exitCode).toBe(2);
  expect(seconds).toBeLessThan(10);
  expect(findings).toContainEqual(expect.stringMatching(/no API server is ready/));
  expect(findings).toContainEqual(expect.stringMatching(/etcd could not be asked/));
  expect(status.hosts.every(({ reached, certificate }) => reached && certificate !== undefined)).toBe(true);
  for (const name of groups.controlPlane) on(name, `mv ${parked} ${manifest}`);
  const run = site();
  expect(run.failures).toEqual([]);
  expect(changed(run)).toEqual([]);
});
