/* evidence
needs: own hosts
keepsDefaultCluster: true
covers:
  [cluster/features/nodes, cluster/features/topology, kube/drain, kube/etcd, playbooks/remove.ts, roles/calico,
   roles/coredns, roles/kubeadm-join, roles/kubeadm-leave, roles/kubeadm-reset, roles/node-drained, roles/node-metadata]
proves:
  Growing from one machine to three, and shrinking: cluster with stubs
*/

import { expect, it } from 'vitest';
import {
  expectConverged,
  expectVersion,
  expectWorkingCluster,
  healthyMembers,
  kubectlIn,
  resetHosts,
  run,
  statusOf,
} from '../e2e/cluster.ts';
import { ssh } from '../e2e/site.ts';
import { kubernetes, pauseImage, versionArgs } from '../lab/layout.ts';
import type { Shape } from '../lab/shape.ts';

/** One machine grows to three that do everything, shrinks again, and is upgraded. Only the inventory changes. */

const one: Shape = { controlPlane: ['xn04'], vars: { calico: { variant: 'typha' } } };
const three: Shape = {
  ...one,
  controlPlane: ['xn04', 'xn05', 'xn06'],
  hostVars: { xn06: { node: { taints: { dedicated: 'db:PreferNoSchedule' } } } },
};
const older = versionArgs(kubernetes.previousPatch);

const kubectl = (args: string): string => kubectlIn(one, args.split(' '));
const readTaints = (): string => kubectl('get nodes -o jsonpath={.items[*].spec.taints[*].key}');
const readTyphas = (): string =>
  kubectl('-n kube-system get deployment calico-typha -o jsonpath={.status.readyReplicas}/{.spec.replicas}');
const notesAvailability = (shape: Shape): boolean =>
  statusOf(shape, ...older).findings.some((finding) => finding.includes('not highly available'));

it('one machine runs a workload, and a second run changes nothing', () => {
  resetHosts(three);
  run(one, 'site', ...older);
  expectWorkingCluster(one, { from: 'xn04', to: 'xn04' });
  expectConverged(one, ...older);
  expect(notesAvailability(one)).toBe(true);
});

it('site grows it to three control-plane nodes that take pods, and keeps the kubeconfig', () => {
  const readKubeconfig = (): string => ssh('xn04', 'sha256sum /etc/kubernetes/admin.conf');
  const before = readKubeconfig();
  run(three, 'site', ...older);
  expectWorkingCluster(three, { from: 'xn05', to: 'xn06' });
  expectConverged(three, ...older);
  expect(healthyMembers(three, ...older)).toEqual(three.controlPlane);
  expect(notesAvailability(three)).toBe(false);
  expect([readKubeconfig(), readTaints(), readTyphas()]).toEqual([before, 'dedicated', '3/3']);
  const dnsNodes = kubectl('-n kube-system get pods -l k8s-app=kube-dns -o jsonpath={.items[*].spec.nodeName}');
  expect(new Set(dnsNodes.split(' ')).size).toBe(2);
});

it('remove shrinks it to one again', () => {
  run({ ...three, leaving: ['xn05', 'xn06'] }, 'remove', '--yes', 'xn05,xn06', ...older);
  expectWorkingCluster(one, { from: 'xn04', to: 'xn04' });
  expectConverged(one, ...older);
  expect(healthyMembers(one, ...older)).toEqual(['xn04']);
  expect([readTyphas(), kubectl('get pods -A --field-selector status.phase=Pending -o name')]).toEqual(['1/1', '']);
});

it('upgrade does not drain the only node, which has a pod that cannot be evicted', () => {
  kubectl(`run kept --image=${pauseImage}`);
  kubectl('create poddisruptionbudget kept --selector=run=kept --max-unavailable=0');
  run(one, 'upgrade');
  expectVersion(one, kubernetes.default);
  expect(kubectl('get pod kept -o jsonpath={.status.phase}')).toBe('Running');
  expectConverged(one);
});
