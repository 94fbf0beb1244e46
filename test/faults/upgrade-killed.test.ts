/* evidence
needs: own hosts
keepsDefaultCluster: false
proves:
  Upgrade of a minor version, interrupted: cluster with stubs
*/

import { beforeAll, expect, it } from 'vitest';
import { changed, playbook, ssh } from '../e2e/site.ts';
import { groups, kubernetes, versionArgs } from '../lab/layout.ts';
import { collectKubeadmKills, killKubeadm } from './kill-kubeadm.ts';
import { killAtEachChange } from './kill-playbook.ts';
import { expectedVersions, readVersions } from './observers.ts';
import { installOlderVersions } from './older-versions.ts';

/** Kills a minor version upgrade at every step. */

const toNext = versionArgs(kubernetes.default);

beforeAll(installOlderVersions);
/** kubeadm rewrites these files after the last manifest, so an older file indicates an incomplete upgrade. */
const findStaleFiles =
  'find /etc/kubernetes/admin.conf /var/lib/kubelet/config.yaml ! -newer /etc/kubernetes/manifests/kube-scheduler.yaml';
const atRandom = (): readonly number[] => Array.from({ length: 8 }, () => (1 + Math.round(Math.random() * 14)) / 10);

it('upgrade completes after konverge and kubeadm are killed at least fifty times', {
  timeout: 60 * 60_000,
}, async () => {
  for (const name of groups.controlPlane)
    killKubeadm(
      name,
      atRandom().toSorted((a, b) => a - b),
    );
  const expectedFailure = /kubeadm upgrade \w+ failed \(exit 137/;
  const steps = await killAtEachChange({ expectedFailure }, 'playbooks/upgrade.ts', ...toNext);
  const triggers = groups.controlPlane.flatMap(collectKubeadmKills);
  process.stdout.write(`konverge was killed ${steps.length} times, kubeadm at ${triggers.join(', ')}\n`);
  expect(triggers).not.toEqual([]);
  expect(readVersions()).toEqual(expectedVersions(kubernetes.default));
  expect(groups.controlPlane.map((name) => ssh(name, findStaleFiles))).toEqual(['', '', '']);
  expect(changed(playbook('playbooks/upgrade.ts', ...toNext))).toEqual([]);
  expect(steps.length + triggers.length).toBeGreaterThanOrEqual(50);
});
