/* evidence
needs: own hosts
keepsDefaultCluster: true
proves:
  Upgrade through several minor versions: cluster with stubs
*/

import { expect, it } from 'vitest';
import { expectConverged, expectVersion, expectWorkingCluster, resetHosts, run, useShape } from '../e2e/cluster.ts';
import { changed, ssh } from '../e2e/site.ts';
import { kubernetes, versionArgs } from '../lab/layout.ts';
import type { Shape } from '../lab/shape.ts';
import { killAtEvent } from './kill-playbook.ts';

/** Upgrades one machine by two minor versions in one command, which is killed during the first step. */

const machine = 'xn02';
const shape: Shape = { controlPlane: [machine] };
const [, , start, between] = kubernetes.older;
const path = ['-e', `upgradePath=${JSON.stringify([between])}`];

it(`site builds a ${start} cluster`, () => {
  resetHosts(shape);
  run(shape, 'site', ...versionArgs(start));
  expectVersion(shape, start);
});

it('the next run completes the interrupted step, and takes the second', async () => {
  const killed = await killAtEvent(new Set(['kubelet-upgrade']), 'playbooks/upgrade.ts', ...useShape(shape), ...path);
  expect(killed).toEqual({ killedAt: 'kubelet-upgrade', failures: [] });
  expect(ssh(machine, 'cat /etc/kubernetes/manifests/kube-apiserver.yaml')).toContain(`:v${between}`);

  const { resources } = run(shape, 'upgrade', ...path);
  const restarts = resources.filter(({ id, status }) => status === 'changed' && id.startsWith('restart the kubelet'));
  expect(restarts.map(({ id }) => id.split(' ').at(-1))).toEqual([between, kubernetes.default]);
  expectVersion(shape, kubernetes.default);
  expectWorkingCluster(shape, { from: machine, to: machine });
});

it('upgrade and site then change nothing', () => {
  expect(changed(run(shape, 'upgrade', ...path))).toEqual([]);
  expectConverged(shape);
});
