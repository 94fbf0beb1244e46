/* evidence
needs: own hosts
keepsDefaultCluster: false
proves:
  Upgrade through several minor versions: cluster with stubs
*/

import { expect, it } from 'vitest';
import { changed, lab, playbook, site } from '../e2e/site.ts';
import { hostNames, kubernetes, versionArgs } from '../lab/layout.ts';
import {
  expectedVersions,
  readVersions,
  startApiPoller,
  startWorkload,
  stopApiPoller,
  stopWorkload,
} from './observers.ts';

/** Upgrades a cluster from the oldest Kubernetes on the mirror through every minor version: first one, then three in one command. */

const [oldest, second] = kubernetes.older;
const path = ['-e', `upgradePath=${JSON.stringify(kubernetes.older)}`];

it(`site builds a ${oldest} cluster with the older kubeadm configuration API`, () => {
  lab('reset', ...hostNames);
  expect(site(...versionArgs(oldest))).toMatchObject({ code: 0, failures: [] });
  expect(readVersions()).toEqual(expectedVersions(oldest));
});

it.each([second, kubernetes.default])(
  'upgrade to %s keeps the API and the workload available, and site then changes nothing',
  { timeout: 60 * 60_000 },
  (version) => {
    startWorkload();
    startApiPoller();
    const run = playbook('playbooks/upgrade.ts', ...versionArgs(version), ...path);
    const observed = { ...stopApiPoller(), ...stopWorkload() };
    process.stdout.write(`at ${version} in ${run.seconds.toFixed(0)} s; ${JSON.stringify(observed)}\n`);
    expect(run).toMatchObject({ code: 0, failures: [] });
    expect(observed).toMatchObject({ failed: [], minAvailable: expect.toSatisfy((pods: number) => pods >= 2) });
    expect(observed.longestGap).toBeLessThan(10);
    expect(readVersions()).toEqual(expectedVersions(version));
    expect(changed(site(...versionArgs(version)))).toEqual([]);
  },
);
