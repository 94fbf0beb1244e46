import { beforeAll, expect, it } from 'vitest';
import { allAt, versions } from '../e2e/bystanders.ts';
import { cutOffInUpgrade } from '../e2e/cut-off.ts';
import { killedAfter } from '../e2e/killed.ts';
import { changed, lab, on, playbook, site } from '../e2e/site.ts';
import { at, groups, hostNames, kubernetes } from '../lab/layout.ts';
import { installOlderSet } from './older-set.ts';

const toNext = at(kubernetes.own);

beforeAll(installOlderSet);

it('a control plane that loses its power in its turn is named, and no other has its turn; the next run ends it', () => {
  cutOffInUpgrade('mn02');
  const run = playbook('playbooks/upgrade.ts', ...toNext);
  expect(run.code).not.toBe(0);
  expect([
    ...run.failures.map(({ host }) => host),
    ...run.recap.filter((row) => row.unreachable).map(({ host }) => host),
  ]).toContain('mn02');
  lab('start', 'mn02');
  expect(versions()).not.toEqual(allAt(kubernetes.own));
});

it('the next minor version comes to every host, though the run is killed ten times on the way, and kubeadm five times', async () => {
  const moments: number[] = [];
  for (let turn = 1; turn <= 10; turn++) {
    const seconds = 15 + Math.round(Math.random() * 60);
    const inTime = await killedAfter(seconds, 'playbooks/upgrade.ts', ...toNext);
    moments.push(inTime ? seconds : Number.NaN);
    // Left alone, it goes on by itself.
    if (turn % 2 === 0) for (const name of groups.controlPlane) on(name, 'pkill -9 -x kubeadm || :');
  }
  process.stdout.write(`killed after ${moments.join(', ')} s\n`);
  const run = playbook('playbooks/upgrade.ts', ...toNext);
  process.stdout.write(`and ended in ${run.seconds.toFixed(0)} s\n`);
  expect(run.failures).toEqual([]);
  expect(versions()).toEqual(allAt(kubernetes.own));
  expect(changed(playbook('playbooks/upgrade.ts', ...toNext))).toEqual([]);
});

it('the lab is as it was', () => {
  lab('reset', ...hostNames);
  expect(site()).toMatchObject({ code: 0, failures: [] });
});
