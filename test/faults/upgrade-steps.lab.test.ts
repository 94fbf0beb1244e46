/* evidence
needs: own hosts
keepsDefaultCluster: true
covers:
  [cluster/features/upgrade, kube/releases, kube/control-plane, kube/drain, kube/upgrade, playbooks/upgrade.ts,
   roles/kubeadm-package, roles/kubeadm-upgrade, roles/kubelet-upgrade, roles/node-drained, roles/upgrade-preflight]
proves:
  Upgrade through several minor versions: cluster with stubs
*/

import { expect, it } from 'vitest';
import { expectConverged, expectVersion, expectWorkingCluster, resetHosts, run, useShape } from '../e2e/cluster.ts';
import { changed, playbook, ssh } from '../e2e/site.ts';
import { kubernetes, versionArgs } from '../lab/layout.ts';
import type { Shape } from '../lab/shape.ts';
import { collectKubeadmKills, killKubeadm } from './kill-kubeadm.ts';
import { killAtEvent } from './kill-playbook.ts';

/** Upgrades two nodes from the oldest Kubernetes on the mirror to the newest, in one command that is killed during the first step. */

const [machine, worker] = ['xn05', 'xn06'] as const;
const shape: Shape = { controlPlane: [machine], workers: [worker] };
const [start, ...between] = kubernetes.older;
const path = ['-e', `upgradePath=${JSON.stringify(between)}`];

it(`site builds a ${start} cluster`, () => {
  resetHosts(shape);
  run(shape, 'site', ...versionArgs(start));
  expectVersion(shape, start);
});

it('kubeadm is killed while it replaces each manifest, and after the last one', { timeout: 30 * 60_000 }, () => {
  const triggers = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'late'];
  killKubeadm(machine, triggers);
  for (const _ of triggers) {
    const { failures } = playbook('playbooks/upgrade.ts', ...useShape(shape), ...path);
    expect(failures.map(({ error }) => error.message)).toEqual([expect.stringContaining('failed (exit 137')]);
  }
  expect(collectKubeadmKills(machine)).toEqual(triggers);
});

it('the next run completes the interrupted step, and takes the others', { timeout: 60 * 60_000 }, async () => {
  const killed = await killAtEvent(new Set(['kubelet-upgrade']), 'playbooks/upgrade.ts', ...useShape(shape), ...path);
  expect(killed).toEqual({ killedAt: 'kubelet-upgrade', failures: [] });
  expect(ssh(machine, 'cat /etc/kubernetes/manifests/kube-apiserver.yaml')).toContain(`:v${between[0]}`);

  const { resources } = run(shape, 'upgrade', ...path);
  const restarts = resources.filter(({ id, status }) => status === 'changed' && id.startsWith('restart the kubelet'));
  const versionsOn = (name: string) =>
    restarts.filter(({ host }) => host === name).map(({ id }) => id.split(' ').at(-1));
  for (const name of [machine, worker]) expect(versionsOn(name)).toEqual([...between, kubernetes.default]);
  expectVersion(shape, kubernetes.default);
  expectWorkingCluster(shape, { from: worker, to: worker });
});

it('upgrade and site then change nothing', () => {
  expect(changed(run(shape, 'upgrade', ...path))).toEqual([]);
  expectConverged(shape);
});
