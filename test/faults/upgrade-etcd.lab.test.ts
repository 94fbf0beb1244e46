/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [cluster/features/upgrade, kube/calico, kube/control-plane, kube/drain, kube/etcd, kube/upgrade, playbooks/upgrade.ts,
   roles/calico, roles/calico-images, roles/calico-preflight, roles/kubeadm-package, roles/kubeadm-upgrade,
   roles/kubelet-upgrade, roles/node-drained, roles/release-preflight, roles/upgrade-preflight]
proves:
  Upgrade through etcd's intermediate release: cluster with stubs
  Calico settings: cluster with stubs
*/

import { expect, it } from 'vitest';
import { changed, lab, labInventory, playbook, predictedChanges, site, ssh } from '../e2e/site.ts';
import { kubernetes, versionArgs } from '../lab/layout.ts';

/**
 * Upgrades a two-node cluster from 1.33 to 1.34, which takes stacked etcd through an intermediate release. Every etcd
 * tag of the lab runs the same binary, so this tests the steps and not etcd's own upgrade.
 */

const pair = labInventory('pair');
const older = [...pair, ...versionArgs(kubernetes.older[3])];
const upgrade = (...args: readonly string[]) => playbook('playbooks/upgrade.ts', ...pair, ...args);
const kubectl = (args: string): string => ssh('mn01', `kubectl --kubeconfig /etc/kubernetes/admin.conf ${args}`);
const etcdTag = (): string => ssh('mn01', "sed -n 's|^ *image: .*etcd:||p' /etc/kubernetes/manifests/etcd.yaml");
const storedConfiguration = (): string => kubectl('-n kube-system get configmap kubeadm-config -o yaml');
const intermediateStep = 'mn01 kubeadm-upgrade static-pod etcd';

it('site builds a 1.33 cluster with a pinned etcd that is too old for 3.6', () => {
  lab('reset', 'mn01', 'wn01');
  expect(site(...older, '-e', 'kubeadm.etcdImage.imageTag=3.5.21-0')).toMatchObject({ code: 0, failures: [] });
  expect(storedConfiguration()).toContain('imageTag: 3.5.21-0');
});

it('site refuses a pin that skips the intermediate release', () => {
  const run = site(...older, '-e', 'kubeadm.etcdImage.imageTag=3.6.5-0');
  expect(run.failures[0]?.error).toMatchObject({ code: 'Refused', message: expect.stringContaining('3.5.26') });
  expect(etcdTag()).toBe('3.5.21-0');
});

it('a dry run lists the intermediate release and changes nothing', () => {
  const run = upgrade('--check');
  expect(run).toMatchObject({ code: 0, failures: [] });
  expect(predictedChanges(run).certain).toContain(intermediateStep);
  expect(etcdTag()).toBe('3.5.21-0');
});

it('the upgrade passes through the intermediate release, and leaves no pin', () => {
  const run = upgrade();
  expect(run).toMatchObject({ code: 0, failures: [] });
  expect(run.resources.find(({ kind }) => kind === 'static-pod')).toMatchObject({
    status: 'changed',
    changes: [{ from: 'mirror:5000/etcd:3.5.21-0', to: 'mirror:5000/etcd:3.5.32-0' }],
  });
  expect(etcdTag()).toBe('3.6.5-0');
  expect(storedConfiguration()).not.toContain('imageTag');
  expect(kubectl('get nodes').match(/ Ready .* v1\.34\./g)).toHaveLength(2);
});

it('neither upgrade nor site changes anything afterwards', () => {
  for (const run of [upgrade(), site(...pair)]) expect([run.code, changed(run)]).toEqual([0, []]);
});

it('a new encapsulation is refused before anything changes', () => {
  const run = site(...pair, '-e', 'calico.encapsulation=vxlan');
  expect(run.failures[0]?.error).toMatchObject({ code: 'Refused', message: expect.stringContaining('vxlan') });
  expect(changed(run)).toEqual([]);
});

it('a new mode changes the IP pool, and a new MTU restarts calico-node', () => {
  // The stub of calico-node creates no pool.
  const pool = {
    apiVersion: 'crd.projectcalico.org/v1',
    kind: 'IPPool',
    metadata: { name: 'default-ipv4-ippool' },
    spec: { cidr: /podSubnet: (\S+)/.exec(storedConfiguration())?.[1], ipipMode: 'Always', vxlanMode: 'Never' },
  };
  ssh('mn01', 'kubectl --kubeconfig /etc/kubernetes/admin.conf apply -f -', JSON.stringify(pool));
  const pods = (): string => kubectl('-n kube-system get pods -l k8s-app=calico-node -o name');
  const before = pods().split('\n');
  const mtu = [...pair, '-e', 'calico.mtu=1400'];
  expect(site(...mtu)).toMatchObject({ code: 0, failures: [] });
  expect(before.filter((pod) => pods().includes(pod))).toEqual([]);
  const mode = [...mtu, '-e', 'calico.mode=CrossSubnet'];
  expect(site(...mode)).toMatchObject({ code: 0, failures: [] });
  expect(kubectl('get ippools.crd.projectcalico.org -o jsonpath={.items[0].spec.ipipMode}')).toBe('CrossSubnet');
  expect(changed(site(...mode))).toEqual([]);
});
