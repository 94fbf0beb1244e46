/* evidence
needs: default cluster
keepsDefaultCluster: true
covers:
  [cluster/features/endpoint, kube/endpoint, kube/etcd, roles/haproxy, roles/keepalived, roles/kubeadm-init,
   roles/kubeadm-join]
proves:
  Failover of the virtual IP: cluster with stubs
  Replacement of the first control-plane node: cluster with stubs
*/

import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { changed, lab, site, ssh } from '../e2e/site.ts';
import { sshArguments } from '../lab/identity.ts';
import { groups, type HostName, network } from '../lab/layout.ts';

const findVipHolder = (): HostName | undefined =>
  groups.controlPlane.find((name) => ssh(name, 'ip -o addr').includes(` ${network.vip}/`));

const isApiReady = (): boolean =>
  spawnSync('ssh', [...sshArguments('wn01'), `curl -sk --max-time 1 https://${network.vip}:8443/readyz`], {
    encoding: 'utf8',
  }).stdout === 'ok';

describe('VIP failover', () => {
  it('the API is reachable within 10 s after the VIP holder is stopped', async () => {
    const first = findVipHolder();
    expect(first).toBeDefined();
    if (first === undefined) return;
    lab('stop', first);
    const stopped = performance.now();
    while (!isApiReady()) {
      expect(performance.now() - stopped).toBeLessThan(10_000);
      await sleep(250);
    }
    process.stdout.write(
      `the API answered through the VIP after ${((performance.now() - stopped) / 1000).toFixed(1)} s\n`,
    );
    lab('start', first);
  });

  it('site reports no changes after the host restarts', () => {
    const run = site();
    expect(run.failures).toEqual([]);
    expect(changed(run)).toEqual([]);
    expect(run.code).toBe(0);
  });
});

describe('the node that initialized the cluster', () => {
  it('rejoins after it is replaced by a fresh host with the same name', () => {
    lab('reset', 'mn01');
    const run = site();
    expect(run.failures).toEqual([]);
    expect(run.code).toBe(0);
    const initChanges = run.resources.filter(({ role, status }) => role === 'kubeadm-init' && status === 'changed');
    expect(initChanges).toEqual([]);
    const nodes = ssh('mn02', 'kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes --no-headers').split('\n');
    expect(nodes.filter((node) => / Ready /.test(node))).toHaveLength(5);
    expect(changed(site())).toEqual([]);
  });
});
