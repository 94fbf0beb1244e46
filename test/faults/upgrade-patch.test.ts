/* evidence
needs: own hosts
keepsDefaultCluster: false
proves:
  Upgrade of a patch version: cluster with stubs
*/

import { beforeAll, expect, it } from 'vitest';
import { changed, lab, playbook, site, ssh } from '../e2e/site.ts';
import { hostNames, kubernetes, versionArgs } from '../lab/layout.ts';
import { compareSnapshots, takeSnapshot } from '../lab/snapshot.ts';
import {
  expectedVersions,
  readVersions,
  startApiPoller,
  startWorkload,
  stopApiPoller,
  stopWorkload,
} from './observers.ts';

/** A patch upgrade of a cluster that is in use. */

const upgrade = (...args: readonly string[]) => playbook('playbooks/upgrade.ts', ...args);

beforeAll(() => {
  lab('reset', ...hostNames);
  const { code, stderr } = site(...versionArgs(kubernetes.previousPatch));
  if (code !== 0) throw new Error(`site failed: ${stderr}`);
});

it('site refuses the version change and suggests the upgrade command', () => {
  const run = site();
  expect(run.code).toBe(2);
  expect(JSON.stringify(run.failures[0]?.error)).toContain('npx konverge upgrade');
  expect(changed(run)).toEqual([]);
});

it('--check lists the upgrade, writes nothing and starts no Job', async () => {
  const snapshots = () => Promise.all((['mn01', 'wn02'] as const).map(takeSnapshot));
  const before = await snapshots();
  const plan = upgrade('--check');
  expect((await snapshots()).flatMap((after, i) => compareSnapshots(before[i] ?? {}, after))).toEqual([]);
  expect(ssh('mn01', 'kubectl -n kube-system get jobs,events -o name | grep -i upgrade || :')).toBe('');
  expect(plan.failures).toEqual([]);
  expect(changed(plan)).toEqual(
    expect.arrayContaining([
      'mn01 kubeadm-upgrade kubeadm-upgrade mn01',
      `wn02 kubelet-upgrade command restart the kubelet of wn02 at ${kubernetes.default}`,
    ]),
  );
  expect(readVersions()).toEqual(expectedVersions(kubernetes.previousPatch));
});

it('upgrade updates every node without a failed request or a budget violation', () => {
  startWorkload();
  startApiPoller();
  const run = upgrade();
  const [requests, { minAvailable: fewest, longestGap }] = [stopApiPoller(), stopWorkload()];
  process.stdout.write(
    `upgraded in ${run.seconds.toFixed(0)} s; ${JSON.stringify(requests)}; at least ${fewest} of 3 pods; ${longestGap} s without a write\n`,
  );
  expect(run).toMatchObject({ code: 0, failures: [] });
  expect(readVersions()).toEqual(expectedVersions(kubernetes.default));
  expect(requests.failed).toEqual([]);
  expect([2, 3]).toContain(fewest);
});

it('upgrade and site then change nothing', () => {
  expect(changed(upgrade('--check'))).toEqual([]);
  expect(changed(upgrade())).toEqual([]);
  expect(changed(site())).toEqual([]);
});

it('a downgrade is refused', () => {
  const run = upgrade(...versionArgs(kubernetes.previousPatch));
  expect(run.code).toBe(2);
  expect(run.failures[0]?.error.message).toContain(`newer than ${kubernetes.previousPatch}`);
});
