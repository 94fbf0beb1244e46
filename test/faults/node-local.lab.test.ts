/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [cluster/features/endpoint, kube/endpoint, kube/kubeadm, playbooks/site.ts, roles/chrony, roles/cni-plugins,
   roles/containerd, roles/crictl, roles/endpoint-change, roles/haproxy, roles/hostname, roles/keepalived,
   roles/kube-images, roles/kube-packages, roles/kubeadm-init, roles/kubeadm-join, roles/kubeadm-leave,
   roles/local-haproxy, roles/package-repos, roles/preflight, roles/runc, roles/swap, roles/sysctl]
proves:
  Node-local API endpoint: cluster with stubs
  Change of the endpoint mode: cluster with stubs
*/

import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, describe, expect, it } from 'vitest';
import { expectConverged, expectWorkingCluster, nodeStates, resetHosts, run, useShape } from '../e2e/cluster.ts';
import { waitUntil } from '../e2e/leaving.ts';
import { lab, ssh } from '../e2e/site.ts';
import { groups, type HostName, network } from '../lab/layout.ts';
import { addressIn, hostsOf, type Shape } from '../lab/shape.ts';
import { withApiClient } from './api-client.ts';
import { balancerAddress, startBalancer, stopBalancer } from './external-haproxy.ts';
import { killAtEvent } from './kill-playbook.ts';

/**
 * Faults of a cluster in node-local mode, with the worker in a second subnet. The tests share the cluster and run in
 * order; `-t` continues on an existing one.
 */

const { controlPlane } = groups;
const cluster: Shape = { controlPlane, workers: ['mn02', 'wn01'], routed: ['wn01'] };
const acrossSubnets = { from: 'wn01', to: 'mn02' };

/** The installation is killed at the first change or command output of each of these roles, on that host if one is named. */
const moments = [
  'hostname',
  'containerd',
  'kube-packages',
  'local-haproxy',
  'kube-images',
  'kubeadm-init',
  'calico',
  'kubeadm-join mn02',
  'kubeadm-join mn03',
  'kubeadm-join wn01',
];

describe('installation', () => {
  it('converges after it is killed at ten moments', async () => {
    resetHosts(cluster);
    const pending = new Set(moments);
    while (pending.size > 0) {
      const { killedAt, failures } = await killAtEvent(pending, 'playbooks/site.ts', ...useShape(cluster));
      process.stdout.write(`killed in ${killedAt}\n`);
      expect({ failures, killedAt }).toEqual({ failures: [], killedAt: expect.toBeOneOf([...pending]) });
      pending.delete(killedAt ?? '');
    }
    run(cluster, 'site');
  });

  it('runs a workload across the subnets, and a second run changes nothing', () => {
    expectWorkingCluster(cluster, acrossSubnets);
    expectConverged(cluster);
    for (const name of hostsOf(cluster)) expect(ssh(name, "find /etc /usr/local /opt -name '.*.konverge.*'")).toBe('');
  });
});

describe('availability', () => {
  const isEtcdLeader = (name: HostName): boolean =>
    /^etcd_server_is_leader 1$/m.test(ssh(name, 'curl -s http://127.0.0.1:2381/metrics'));

  it("the API stays reachable from the worker when etcd's leader loses power", async () => {
    const leader = controlPlane.find(isEtcdLeader);
    if (leader === undefined) throw new Error('etcd has no leader');
    const outage = 30;
    // The timeout leaves room for haproxy, which tries another server after 1 s.
    const { longestGap } = await withApiClient({ on: 'wn01', timeout: 2 }, `${leader} switched off`, async () => {
      lab('cut', leader);
      await sleep(outage * 1000);
    }).finally(() => lab('start', leader));
    // The gap ended while the host was still off.
    expect(longestGap).toBeLessThan(outage);
    await waitUntil('all nodes are Ready', 180, () => nodeStates(cluster).every((node) => node.endsWith(' Ready')));
    expectConverged(cluster);
  });
});

describe('change of mode', () => {
  const withEndpoint = (endpoint: object): Shape => ({
    ...cluster,
    vars: { cluster: { endpoint: { name: 'k8s-api.internal', port: 6443, ...endpoint } } },
  });
  const activeUnits = (name: 'mn01' | 'wn01'): string =>
    ssh(name, 'for u in konverge-haproxy haproxy keepalived; do systemctl -q is-active $u && printf "$u "; done; :');
  afterAll(stopBalancer);

  it.each([
    {
      mode: 'a virtual IP',
      to: withEndpoint({ vip: network.vip }),
      address: network.vip,
      units: ['haproxy keepalived', ''],
    },
    {
      mode: 'an external balancer',
      to: withEndpoint({ host: balancerAddress }),
      address: balancerAddress,
      units: ['', ''],
    },
    { mode: 'node-local', to: cluster, address: '127.0.0.10', units: ['konverge-haproxy', 'konverge-haproxy'] },
  ])('to $mode', async ({ mode, to, address, units }) => {
    if (address === balancerAddress) startBalancer(cluster, 6443);
    await withApiClient({ on: 'wn01' }, `change to ${mode}`, () => run(to, 'site'));
    expect(ssh('wn01', 'getent hosts k8s-api.internal').split(' ')[0]).toBe(address);
    expect([activeUnits('mn01'), activeUnits('wn01')]).toEqual(units);
    expectWorkingCluster(to, acrossSubnets);
    expectConverged(to);
  });
});

it("remove takes a running control-plane node out of the worker's haproxy without a failed request", async () => {
  const leaving: Shape = { ...cluster, leaving: ['mn03'] };
  const { failed } = await withApiClient({ on: 'wn01' }, 'remove', () => run(leaving, 'remove', '--yes', 'mn03'));
  expect(ssh('wn01', 'cat /etc/haproxy/konverge.cfg')).not.toContain(addressIn(cluster, 'mn03'));
  expect(nodeStates(cluster)).toEqual(['mn01 Ready', 'mn02 Ready', 'wn01 Ready']);
  expect(failed).toEqual([]);
});
