/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [cluster/features/upgrade, kube/control-plane, kube/drain, kube/etcd, kube/upgrade, playbooks/remove.ts,
   playbooks/upgrade.ts, roles/kubeadm-leave, roles/kubeadm-package, roles/kubeadm-reset, roles/kubeadm-upgrade,
   roles/kubelet-upgrade, roles/node-drained, roles/upgrade-preflight]
proves:
  Upgrade that loses a control-plane node: cluster with stubs
*/

import { beforeAll, expect, it } from 'vitest';
import { listEtcdMembers, remove, whileLeaving } from '../e2e/leaving.ts';
import { lab, playbook, site } from '../e2e/site.ts';
import { kubernetes, versionArgs } from '../lab/layout.ts';
import { powerOffDuringUpgrade } from './interrupt-upgrade.ts';
import { killKubeadm } from './kill-kubeadm.ts';
import { expectedVersions, readVersions } from './observers.ts';
import { installOlderVersions } from './older-versions.ts';

/** A control-plane node fails permanently during its upgrade. */

const toNext = versionArgs(kubernetes.default);

beforeAll(installOlderVersions);
const succeeded = { code: 0, failures: [] };

it('the upgrade fails, and etcd keeps working with two members', () => {
  powerOffDuringUpgrade('mn02');
  expect(playbook('playbooks/upgrade.ts', ...toNext).code).not.toBe(0);
  expect(listEtcdMembers('mn01')).toEqual(['mn01', 'mn02', 'mn03']);
});

it('the upgrade is refused until the node is removed, then completes even if kubeadm is killed', () => {
  const early = whileLeaving(['mn02'], 'upgrade', ...toNext);
  expect(early.code).toBe(2);
  // A host may report several problems.
  expect(JSON.stringify(early.failures.map(({ error }) => error))).toContain('mn02 is ');
  expect(remove(['mn02'], ...toNext)).toMatchObject(succeeded);
  expect(listEtcdMembers('mn01')).toEqual(['mn01', 'mn03']);
  killKubeadm('mn03', [0.2]);
  const broken = whileLeaving(['mn02'], 'upgrade', ...toNext);
  expect(broken.failures.map(({ host }) => host)).toEqual(['mn03']);
  expect(whileLeaving(['mn02'], 'upgrade', ...toNext)).toMatchObject(succeeded);
});

it('a new machine replaces the lost node', () => {
  lab('reset', 'mn02');
  expect(site(...toNext)).toMatchObject(succeeded);
  expect(listEtcdMembers('mn01')).toEqual(['mn01', 'mn02', 'mn03']);
  expect(readVersions()).toEqual(expectedVersions(kubernetes.default));
});
