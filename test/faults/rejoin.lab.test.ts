/* evidence
needs: default cluster
keepsDefaultCluster: true
covers: [kube/drain, kube/etcd, playbooks/remove.ts, roles/kubeadm-join, roles/kubeadm-leave, roles/kubeadm-reset]
proves:
  Removal of a worker: cluster with stubs
*/

import { describe, expect, it } from 'vitest';
import { kubectl, listNodes, remove, waitUntil } from '../e2e/leaving.ts';
import { site, ssh } from '../e2e/site.ts';
import { busyboxImage, selectedHosts } from '../lab/layout.ts';

describe('removing and rejoining a worker', () => {
  it('remove deletes the Node and the cluster configuration on the host', () => {
    const run = remove(['wn02']);
    expect(run.failures).toEqual([]);
    expect(run.code).toBe(0);
    expect(listNodes()).toEqual(selectedHosts.filter((name) => name !== 'wn02'));
    expect(ssh('wn02', 'ls /etc/kubernetes/*.conf /var/lib/kubelet/config.yaml 2>/dev/null || true')).toBe('');
    expect(ssh('wn02', 'systemctl is-active kubelet || true')).toBe('inactive');
  });

  it('site rejoins the worker once it is no longer marked as leaving', () => {
    const run = site();
    expect(run.failures).toEqual([]);
    expect(run.code).toBe(0);
    expect(listNodes()).toEqual(selectedHosts);
  });

  it('pods on the worker are reachable from other hosts', async () => {
    const spec = JSON.stringify({ spec: { nodeName: 'wn02' } });
    kubectl(`run listener --image=${busyboxImage} --overrides='${spec}' --command -- httpd -f -p 8080 -h /etc`);
    await waitUntil('a pod on wn02 responds to mn01', 60, () => {
      const address = kubectl("get pod listener -o 'jsonpath={.status.podIP}'");
      return ssh('mn01', `curl -s --max-time 2 http://${address}:8080/hostname`) === 'listener';
    });
    expect(kubectl("get pod listener -o 'jsonpath={.spec.nodeName}'")).toBe('wn02');
    kubectl('delete pod listener --now');
  });
});
