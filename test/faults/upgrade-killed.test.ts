import { beforeAll, expect, it } from 'vitest';
import { allAt, versions } from '../e2e/bystanders.ts';
import { killedAtEachStep } from '../e2e/killed.ts';
import { changed, lab, on, playbook, site } from '../e2e/site.ts';
import { at, groups, hostNames, kubernetes } from '../lab/layout.ts';
import { deathsOfKubeadm, killKubeadm } from './killed-kubeadm.ts';
import { installOlderSet } from './older-set.ts';

/** An upgrade to the next minor version that is killed at every step there is. */

const toNext = at(kubernetes.own);

beforeAll(installOlderSet);
const pods = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];
/** What kubeadm writes after the last manifest. */
const leftOld =
  'find /etc/kubernetes/admin.conf /var/lib/kubelet/config.yaml ! -newer /etc/kubernetes/manifests/kube-scheduler.yaml';
const atRandom = (): readonly number[] => Array.from({ length: 8 }, () => (5 + Math.round(Math.random() * 75)) / 10);

it('konverge is killed after each change, and kubeadm between its renames and at random: fifty times and more', {
  timeout: 60 * 60_000,
}, async () => {
  killKubeadm('mn01', pods);
  killKubeadm('mn02', ['late', ...atRandom()]);
  killKubeadm('mn03', atRandom());
  const caused = /kubeadm upgrade \w+ failed \(exit 137/;
  const steps = await killedAtEachStep({ caused }, 'playbooks/upgrade.ts', ...toNext);
  const moments = [...deathsOfKubeadm('mn02'), ...deathsOfKubeadm('mn03')];
  process.stdout.write(`konverge was killed ${steps.length} times, kubeadm at ${moments.join(', ')}\n`);
  expect(deathsOfKubeadm('mn01')).toEqual(pods);
  expect(versions()).toEqual(allAt(kubernetes.own));
  expect(groups.controlPlane.map((name) => on(name, leftOld))).toEqual(['', '', '']);
  expect(changed(playbook('playbooks/upgrade.ts', ...toNext))).toEqual([]);
  expect(steps.length + pods.length + moments.length).toBeGreaterThanOrEqual(50);
});

it('the lab is as it was', () => {
  lab('reset', ...hostNames);
  expect(site()).toMatchObject({ code: 0, failures: [] });
});
