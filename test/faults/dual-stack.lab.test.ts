/* evidence
needs: own hosts
keepsDefaultCluster: true
covers:
  [cluster/features/network, cluster/features/topology, kube/kubeadm, kube/network, playbooks/reset.ts, roles/calico,
   roles/ipv6-service, roles/kubeadm-init, roles/kubeadm-join, roles/kubeadm-reset, roles/network-preflight]
proves:
  Dual-stack networks: cluster with stubs
*/

import { expect, it } from 'vitest';
import { expectConverged, expectWorkingCluster, healthyMembers, kubectlIn, resetHosts, run } from '../e2e/cluster.ts';
import { ssh } from '../e2e/site.ts';
import { dualStackVars, type Shape } from '../lab/shape.ts';

/** Two nodes with IPv4 and IPv6. The pod network is the lab's Calico stub. */

const pair: Shape = {
  controlPlane: ['xn02'],
  workers: ['xn02', 'xn03'],
  ipv6: true,
  vars: dualStackVars,
};

it('site builds the cluster', () => {
  resetHosts(pair);
  expect(run(pair, 'site').recap.map(({ host }) => host)).toEqual(['xn02', 'xn03']);
});

it('each Node has an address and a pod subnet of each family', () => {
  const fields = '{.status.addresses[?(@.type=="InternalIP")].address} {.spec.podCIDRs[*]}';
  expect(
    kubectlIn(pair, ['get', 'nodes', '-o', `jsonpath={range .items[*]}${fields}{"\\n"}{end}`]).split('\n'),
  ).toEqual([
    '10.77.0.42 fd00:77::42 10.244.0.0/24 fd00:10:244::/64',
    '10.77.0.43 fd00:77::43 10.244.1.0/24 fd00:10:244:1::/64',
  ]);
});

it.each(['IPv4', 'IPv6'] as const)('a pod reaches a pod on the other node through an %s Service', (family) => {
  expectWorkingCluster(pair, { from: 'xn03', to: 'xn02', family });
});

it('a second run changes nothing, and status finds no error', () => {
  expectConverged(pair);
  expect(healthyMembers(pair)).toEqual(['xn02']);
});

it('reset removes the rules and routes of both families', () => {
  run(pair, 'reset', '--whole-cluster', '--yes', 'lab');
  for (const name of ['xn02', 'xn03'] as const) {
    const state = ssh(name, 'iptables-save; ip6tables-save; ip route; ip -6 route');
    expect(state).not.toMatch(/KUBE-|10\.244\.|fd00:10:/);
  }
});
