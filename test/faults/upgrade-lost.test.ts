import { beforeAll, expect, it } from 'vitest';
import { allAt, versions } from '../e2e/bystanders.ts';
import { cutOffInUpgrade, killKubeadmInUpgrade } from '../e2e/cut-off.ts';
import { members, remove, whileLeaving } from '../e2e/leaving.ts';
import { lab, playbook, site } from '../e2e/site.ts';
import { at, hostNames, kubernetes } from '../lab/layout.ts';
import { installOlderSet } from './older-set.ts';

/** A control plane dies in the middle of its upgrade, for good. */

const toNext = at(kubernetes.own);

beforeAll(installOlderSet);
const well = { code: 0, failures: [] };

it('the run ends, and etcd goes on with the other two', () => {
  cutOffInUpgrade('mn02');
  expect(playbook('playbooks/upgrade.ts', ...toNext).code).not.toBe(0);
  expect(members('mn01')).toEqual(['mn01', 'mn02', 'mn03']);
});

it('marked as leaving it is in the way until it is removed; then the others come to the new version, though kubeadm is killed', () => {
  const early = whileLeaving(['mn02'], 'upgrade', ...toNext);
  expect(early.code).toBe(2);
  // One host may have more than one thing to say.
  expect(JSON.stringify(early.failures.map(({ error }) => error))).toContain('mn02 is ');
  expect(remove(['mn02'], ...toNext)).toMatchObject(well);
  expect(members('mn01')).toEqual(['mn01', 'mn03']);
  killKubeadmInUpgrade('mn03');
  const broken = whileLeaving(['mn02'], 'upgrade', ...toNext);
  expect(broken.failures.map(({ host }) => host)).toEqual(['mn03']);
  expect(whileLeaving(['mn02'], 'upgrade', ...toNext)).toMatchObject(well);
});

it('a new machine takes its place', () => {
  lab('reset', 'mn02');
  expect(site(...toNext)).toMatchObject(well);
  expect(members('mn01')).toEqual(['mn01', 'mn02', 'mn03']);
  expect(versions()).toEqual(allAt(kubernetes.own));
});

it('the lab is as it was', () => {
  lab('reset', ...hostNames);
  expect(site()).toMatchObject(well);
});
