import { expect, it } from 'vitest';
import { allAt, asked, beginAsking, beginWorkload, served, versions } from '../e2e/bystanders.ts';
import { changed, lab, playbook, site } from '../e2e/site.ts';
import { at, hostNames, kubernetes } from '../lab/layout.ts';

/** A cluster that begins with the oldest Kubernetes of the mirror and goes through one minor version after the other. */

const [oldest, ...between] = kubernetes.older;

it(`is made with ${oldest}, by the older of kubeadm's configurations`, () => {
  lab('reset', ...hostNames);
  expect(site(...at(oldest))).toMatchObject({ code: 0, failures: [] });
  expect(versions()).toEqual(allAt(oldest));
});

it.each([...between, kubernetes.own])('goes on to %s while it is used, and has nothing left to do there', (version) => {
  beginWorkload();
  beginAsking();
  const run = playbook('playbooks/upgrade.ts', ...at(version));
  const used = { ...asked(), ...served() };
  process.stdout.write(`at ${version} in ${run.seconds.toFixed(0)} s; ${JSON.stringify(used)}\n`);
  expect(run).toMatchObject({ code: 0, failures: [] });
  expect(used).toMatchObject({ failed: [], fewest: expect.toSatisfy((pods: number) => pods >= 2) });
  expect(used.longestGap).toBeLessThan(10);
  expect(versions()).toEqual(allAt(version));
  expect(changed(site(...at(version)))).toEqual([]);
});

it('the lab is as it was', () => {
  lab('reset', ...hostNames);
  expect(site()).toMatchObject({ code: 0, failures: [] });
});
