/* evidence
needs: own hosts
keepsDefaultCluster: false
proves:
  Upgrade of a minor version, interrupted: cluster with stubs
*/

import { beforeAll, expect, it } from 'vitest';
import { changed, lab, playbook, ssh } from '../e2e/site.ts';
import { groups, kubernetes, versionArgs } from '../lab/layout.ts';
import { powerOffDuringUpgrade } from './interrupt-upgrade.ts';
import { killAfter } from './kill-playbook.ts';
import { expectedVersions, readVersions } from './observers.ts';
import { installOlderVersions } from './older-versions.ts';

const toNext = versionArgs(kubernetes.default);

beforeAll(installOlderVersions);

it('the upgrade stops and names a control-plane node that loses power', () => {
  powerOffDuringUpgrade('mn02');
  const run = playbook('playbooks/upgrade.ts', ...toNext);
  expect(run.code).not.toBe(0);
  expect([
    ...run.failures.map(({ host }) => host),
    ...run.recap.filter((row) => row.unreachable).map(({ host }) => host),
  ]).toContain('mn02');
  lab('start', 'mn02');
  expect(readVersions()).not.toEqual(expectedVersions(kubernetes.default));
});

it('the upgrade completes after konverge is killed ten times and kubeadm five times', async () => {
  const delays: number[] = [];
  for (let round = 1; round <= 10; round++) {
    const seconds = 15 + Math.round(Math.random() * 60);
    const wasKilled = await killAfter(seconds, 'playbooks/upgrade.ts', ...toNext);
    delays.push(wasKilled ? seconds : Number.NaN);
    // kubeadm keeps running after konverge is killed.
    if (round % 2 === 0) for (const name of groups.controlPlane) ssh(name, 'pkill -9 -x kubeadm || :');
  }
  process.stdout.write(`killed after ${delays.join(', ')} s\n`);
  const run = playbook('playbooks/upgrade.ts', ...toNext);
  process.stdout.write(`and ended in ${run.seconds.toFixed(0)} s\n`);
  expect(run.failures).toEqual([]);
  expect(readVersions()).toEqual(expectedVersions(kubernetes.default));
  expect(changed(playbook('playbooks/upgrade.ts', ...toNext))).toEqual([]);
});
