/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [cluster/features/etcd.ts, kube/etcd, roles/etcd, roles/etcd-client, roles/kubeadm-init, roles/kubeadm-join]
proves:
  External etcd on the control-plane nodes: cluster with stubs
*/

import { describe, expect, it } from 'vitest';
import { changed, lab, labInventory, site, ssh } from '../e2e/site.ts';
import { groups, type HostName, hostNames, hosts } from '../lab/layout.ts';

/** External etcd on the control-plane nodes. */

const siteWithExternalEtcd = (): ReturnType<typeof site> => site(...labInventory('external-etcd'));

/** Returns each member's name, status and learner flag, such as `mn01 started false`, sorted. */
function members(via: HostName): readonly string[] {
  const pki = '/etc/etcd/pki';
  const files = `--cacert=${pki}/ca.crt --cert=${pki}/member.crt --key=${pki}/member.key`;
  return ssh(via, `etcdctl --endpoints=https://${hosts[via].address}:2379 ${files} member list`)
    .split('\n')
    .map((line) => line.split(', '))
    .map(([, status, name, , , learner]) => `${name} ${status} ${learner}`)
    .toSorted();
}

const healthyMembers = groups.controlPlane.map((name) => `${name} started false`);
const kubectl = (via: HostName, args: string): string =>
  ssh(via, `kubectl --kubeconfig /etc/kubernetes/admin.conf ${args}`);

/** Expects five Ready nodes, etcd running as a service instead of a pod, and no pending changes. */
function expectHealthy(via: HostName): void {
  expect(
    kubectl(via, 'get nodes --no-headers')
      .split('\n')
      .filter((node) => / Ready /.test(node)),
  ).toHaveLength(5);
  expect(kubectl(via, '-n kube-system get pods -o name')).not.toMatch(/^pod\/etcd-/m);
  for (const name of groups.controlPlane) {
    expect(ssh(name, 'ls /etc/kubernetes/manifests')).not.toContain('etcd.yaml');
    expect(ssh(name, 'systemctl is-active etcd')).toBe('active');
    expect(ssh(name, 'systemctl show -p User --value etcd')).toBe('etcd');
  }
  expect(members(via)).toEqual(healthyMembers);
  const again = siteWithExternalEtcd();
  expect(again.failures).toEqual([]);
  expect(changed(again)).toEqual([]);
}

describe('external etcd on the control-plane nodes', () => {
  it('site builds the cluster on fresh hosts', () => {
    lab('reset', ...hostNames);
    const run = siteWithExternalEtcd();
    expect(run.failures).toEqual([]);
    expect(run.code).toBe(0);
    expectHealthy('mn01');
  });

  it('site rejoins a wiped host to etcd and the control plane', () => {
    lab('reset', 'mn02');
    const run = siteWithExternalEtcd();
    expect(run.failures).toEqual([]);
    expect(run.code).toBe(0);
    const newCas = run.resources.filter(({ kind, status }) => kind === 'etcd-ca' && status === 'changed');
    expect(newCas).toEqual([]);
    expectHealthy('mn02');
  });

  it('site rejoins the wiped host that created the CA and bootstrapped the cluster', () => {
    lab('reset', 'mn01');
    const run = siteWithExternalEtcd();
    expect(run.failures).toEqual([]);
    expect(run.code).toBe(0);
    expectHealthy('mn01');
  });
});
