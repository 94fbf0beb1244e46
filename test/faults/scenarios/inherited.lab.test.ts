/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [cluster/features/endpoint, commands/adopt, playbooks/adopt.ts]
proves:
  A cluster of kubeadm behind an external load balancer, from its adoption on: cluster with stubs
*/

import { afterAll, beforeAll, expect } from 'vitest';
import { kubeletConfig } from '../../../kube/paths.ts';
import {
  addVars,
  addWorker,
  discoverProject,
  readProjectFile,
  startWorkload,
  withoutChanges,
} from '../../e2e/adoption.ts';
import { buildWithKubeadm, expectOwnFlags } from '../../e2e/plain-kubeadm.ts';
import { changed, ssh } from '../../e2e/site.ts';
import { kubernetes } from '../../lab/layout.ts';
import type { Shape } from '../../lab/shape.ts';
import { balancerAddress, startBalancer, stopBalancer } from '../external-haproxy.ts';
import { type Cluster, inProject } from './cluster.ts';
import { scenario } from './scenario.ts';
import { addressHolder, holdsAddress } from './static-pod.ts';
import { renew, restore, upgrade } from './steps.ts';

const shape: Shape = { controlPlane: ['mn02'], workers: ['mn03'] };
const endpoint = `${balancerAddress}:6443`;

const expectProtectedEtcd = (): void =>
  expect(ssh('mn02', 'ps -o args= -C etcd')).toContain('--initial-cluster-state=existing');

/** `site` names an edit of the worker's kubelet, and the setting of kube-proxy that `kubeadm init` was given. */
function expectEditsToStay(cluster: Cluster): void {
  const observe = () => ssh('mn03', `cat ${kubeletConfig}; systemctl show -p InvocationID kubelet`);
  ssh('mn03', `echo 'podPidsLimit: 4321' >>${kubeletConfig} && systemctl restart kubelet`);
  const before = observe();
  const run = cluster.run('site');
  expect([changed(run), observe()]).toEqual([[], before]);
  expect(run.stdout.match(/[^"]+ differs from the project[^;]*/g)).toEqual([
    `${kubeletConfig} differs from the project in podPidsLimit`,
    'config.conf of ConfigMap kube-system/kube-proxy differs from the project in conntrack.maxPerCore',
  ]);
}

beforeAll(() => startBalancer(shape, 6443));
afterAll(stopBalancer);

scenario(inProject, { shape, version: kubernetes.previousPatch }, [
  {
    title: 'site refuses a cluster that kubeadm has built, and changes nothing',
    isUnfinished: true,
    async run(cluster) {
      await buildWithKubeadm(shape, 'secretbox', endpoint);
      ssh('mn02', `cat >/etc/kubernetes/manifests/${addressHolder.file}`, addressHolder.manifest);
      startWorkload(shape);
      await discoverProject(shape);
      const { code, stdout } = await withoutChanges(shape, () => cluster.attempt('site'));
      expect([code, stdout]).toEqual([2, expect.stringContaining('konverge adopt')]);
    },
  },
  {
    title: 'adopt converts the nodes, and installs no load balancer',
    async run(cluster) {
      await cluster.runWithKill('adopt');
      expectOwnFlags(shape);
      expectProtectedEtcd();
      expect(readProjectFile('group_vars/control-plane.yaml')).toContain(addressHolder.file);
      expect(holdsAddress('mn02')).toBe(true);
      expect(ssh('mn03', 'command -v haproxy keepalived; grep server: /etc/kubernetes/kubelet.conf')).toBe(
        `server: https://${endpoint}`,
      );
      expectEditsToStay(cluster);
    },
  },
  {
    title: 'upgrade installs the next patch release, and then refuses the previous one',
    state: { version: kubernetes.default },
    async run(cluster) {
      addVars({ versions: { kubernetes: cluster.version } });
      await withoutChanges(shape, () => cluster.run('upgrade', '--check'));
      expect(cluster.kubectl('-n kube-system get jobs,events -o name')).not.toContain('upgrade-health-check');
      await upgrade(cluster);
      expectProtectedEtcd();
      expect(changed(cluster.run('upgrade'))).toEqual([]);
      const { code, stdout } = cluster.attempt('upgrade', '-e', `versions.kubernetes=${kubernetes.previousPatch}`);
      expect([code, stdout]).toEqual([2, expect.stringContaining(`newer than ${kubernetes.previousPatch}`)]);
    },
  },
  {
    title: 'site adds a worker',
    state: { shape: { ...shape, workers: ['mn03', 'wn01'] } },
    async run(cluster) {
      addWorker(shape, 'wn01');
      await cluster.runWithKill('site');
    },
  },
  renew,
  {
    ...restore,
    async run(cluster) {
      await restore.run(cluster);
      expectOwnFlags(shape);
      expectProtectedEtcd();
    },
  },
]);
