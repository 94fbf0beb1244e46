/* evidence
needs: default cluster
keepsDefaultCluster: true
covers:
  [cluster/features/endpoint, kube/drain, kube/endpoint, kube/etcd, playbooks/remove.ts, roles/haproxy,
   roles/keepalived, roles/kubeadm-join, roles/kubeadm-leave, roles/kubeadm-reset]
proves:
  Removal of nodes: cluster with stubs
*/

import { expect, it } from 'vitest';
import { kubectl, listEtcdMembers, listNodes, remove, waitUntil } from '../e2e/leaving.ts';
import { changed, lab, site, ssh } from '../e2e/site.ts';
import { groups, type HostName, hostNames, hosts } from '../lab/layout.ts';

/** Removes and rejoins each control-plane node, both running and powered off, in three rounds. */

const succeeded = { code: 0, failures: [] };
const cases = [1, 2, 3].flatMap((round) =>
  groups.controlPlane.flatMap((name) => (['running', 'powered off'] as const).map((state) => ({ round, name, state }))),
);

/** Returns references to the node's address on the other hosts and in the cluster-info ConfigMap. */
function findReferences(name: HostName, via: HostName): readonly string[] {
  const { address } = hosts[name];
  const matches = hostNames
    .filter((other) => other !== name)
    .map((other) =>
      ssh(
        other,
        `grep -Fw ${address} /etc/hosts /etc/haproxy/haproxy.cfg /etc/keepalived/keepalived.conf 2>/dev/null || :`,
      ),
    );
  const info = kubectl('-n kube-public get configmap cluster-info -o yaml', via);
  return [...matches, info.includes(address) ? info : ''].filter((trace) => trace !== '');
}

it.each(cases)('round $round: $name ($state) is removed completely and rejoins', async ({ name, state }) => {
  const others = groups.controlPlane.filter((other) => other !== name);
  const [via = name] = others;
  if (state === 'powered off') {
    lab('stop', name);
    await waitUntil(
      'its Node is not Ready',
      120,
      () => !new RegExp(`^${name} +Ready`, 'm').test(kubectl('get nodes', via)),
    );
  }
  expect(remove([name])).toMatchObject(succeeded);
  expect(listEtcdMembers(via)).toEqual(others);
  expect(listNodes(via)).toEqual(hostNames.filter((other) => other !== name));
  expect(findReferences(name, via)).toEqual([]);
  // Replace the failed machine with a fresh one.
  if (state === 'powered off') lab('reset', name);
  expect(site()).toMatchObject(succeeded);
  expect(listEtcdMembers(via)).toEqual(groups.controlPlane);
  expect(listNodes(via)).toEqual(hostNames);
});

it('site reports no changes afterwards', async () => {
  await waitUntil('nothing to do', 300, () => changed(site()).length === 0);
  expect(changed(site())).toEqual([]);
});
