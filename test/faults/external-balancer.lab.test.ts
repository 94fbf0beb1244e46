/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [cluster/features/endpoint, cluster/features/upgrade, kube/control-plane, kube/drain, kube/endpoint, kube/upgrade,
   playbooks/upgrade.ts, roles/kubeadm-init, roles/kubeadm-join, roles/kubeadm-package, roles/kubeadm-upgrade,
   roles/kubelet-upgrade, roles/node-drained, roles/upgrade-preflight]
proves:
  External load balancer: cluster with stubs
*/

import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  expectConverged,
  expectVersion,
  expectWorkingCluster,
  healthyMembers,
  resetHosts,
  run,
} from '../e2e/cluster.ts';
import { ssh } from '../e2e/site.ts';
import { groups, kubernetes, versionArgs } from '../lab/layout.ts';
import { hostsOf, type Shape } from '../lab/shape.ts';
import { withApiClient } from './api-client.ts';
import { balancerAddress, startBalancer, stopBalancer } from './external-haproxy.ts';

/** A cluster behind somebody else's haproxy, on xn05. */

const port = 9443;
const cluster: Shape = { ...groups, vars: { cluster: { endpoint: { host: balancerAddress, port } } } };
const older = versionArgs(kubernetes.previousPatch);

beforeAll(() => startBalancer(cluster, port));
afterAll(stopBalancer);

it('site builds the cluster, and installs no load balancer', () => {
  resetHosts(cluster);
  run(cluster, 'site', ...older);
  for (const name of hostsOf(cluster)) expect(ssh(name, 'command -v haproxy keepalived || :')).toBe('');
  expect(ssh('wn01', 'grep server: /etc/kubernetes/kubelet.conf')).toBe(`server: https://${balancerAddress}:${port}`);
});

it('a workload crosses nodes, and a second run changes nothing', () => {
  expectWorkingCluster(cluster, { from: 'wn01', to: 'wn02' });
  expectConverged(cluster, ...older);
});

it('a patch upgrade fails no request', async () => {
  const { failed } = await withApiClient({ on: 'wn01' }, 'upgrade', () => run(cluster, 'upgrade'));
  expectVersion(cluster, kubernetes.default);
  expect(failed).toEqual([]);
});

it('site then changes nothing, and status finds no error', () => {
  expectConverged(cluster);
  expect(healthyMembers(cluster)).toEqual(cluster.controlPlane);
});
