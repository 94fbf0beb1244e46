/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [cluster/features/endpoint, kube/endpoint, kube/kubeadm, playbooks/site.ts, playbooks/verify.ts, roles/buildkit,
   roles/calico, roles/chrony, roles/cni-plugins, roles/containerd, roles/crictl, roles/haproxy, roles/hostname,
   roles/keepalived, roles/kube-images, roles/kube-packages, roles/kubeadm-init, roles/kubeadm-join, roles/kubeconfig,
   roles/nerdctl, roles/network-ready, roles/package-repos, roles/preflight, roles/runc, roles/swap, roles/sysctl,
   roles/verify]
proves:
  Installation with a virtual IP: cluster with stubs
*/

import { describe, expect, it } from 'vitest';
import { changed, lab, playbook, type SiteRun, site, ssh } from '../e2e/site.ts';
import { runStatus } from '../e2e/status.ts';
import { kubernetes, network, selectedGroups, selectedHosts } from '../lab/layout.ts';
import { compareAllHosts, snapshotAllHosts } from '../lab/snapshot.ts';

/** Installs a cluster with a virtual IP on fresh hosts, then checks idempotence. Each test builds on the previous one. */

const kubectl = (args: string): string => ssh('mn01', `kubectl --kubeconfig /etc/kubernetes/admin.conf ${args}`);

const { controlPlane, workers } = selectedGroups;
const takeSnapshots = () => snapshotAllHosts(selectedHosts);

let predicted: SiteRun;
let installed: SiteRun;

describe('installation on fresh hosts', () => {
  it('the lab starts the hosts', () => {
    lab('reset', ...selectedHosts);
    const status = lab('status');
    for (const name of selectedHosts) expect(status).toMatch(new RegExp(`^${name} .* running$`, 'm'));
  });

  it('--check changes nothing and exits 0', async () => {
    const before = await takeSnapshots();
    predicted = site('--check');
    expect(predicted.stderr).not.toContain('✖');
    expect(predicted.code).toBe(0);
    expect(compareAllHosts(before, await takeSnapshots(), selectedHosts)).toEqual([]);
  });

  it('site builds the cluster', () => {
    installed = site();
    expect(installed.failures).toEqual([]);
    expect(installed.code).toBe(0);
  });

  it('site made exactly the changes that --check listed', () => {
    const listed = changed(predicted).filter((line) => !needsCluster(line));
    expect(changed(installed).filter((line) => !needsCluster(line))).toEqual(listed);
  });

  it('every node is Ready, including the control-plane nodes', () => {
    const nodes = kubectl('get nodes --no-headers').split('\n');
    expect(nodes).toHaveLength(selectedHosts.length);
    for (const node of nodes) expect(node.split(/ +/)).toMatchObject({ 1: 'Ready', 4: `v${kubernetes.default}` });
    expect(nodes.filter((node) => /control-plane/.test(node))).toHaveLength(controlPlane.length);
  });

  it('only the workers have the pod limit of their group, and the cluster does not store it', () => {
    const capacity = kubectl("get nodes -o 'jsonpath={range .items[*]}{.metadata.name}={.status.capacity.pods} {end}'");
    expect(capacity.split(' ')).toEqual([
      ...controlPlane.map((name) => `${name}=110`),
      ...workers.map((name) => `${name}=150`),
    ]);
    expect(kubectl('-n kube-system get configmap kubelet-config -o yaml')).not.toContain('maxPods');
  });

  it('one host holds the VIP, and every host reaches the API through it', () => {
    const holders = selectedHosts.filter((name) => ssh(name, 'ip -o addr').includes(` ${network.vip}/`));
    expect(holders).toHaveLength(1);
    for (const name of selectedHosts) {
      expect(ssh(name, `curl -sk --max-time 5 https://${network.vip}:8443/readyz`)).toBe('ok');
    }
  });

  it('verify passes, and status finds no error and one holder of the VIP', () => {
    expect(playbook('playbooks/verify.ts')).toMatchObject({ code: 0, failures: [] });
    const { status, findings } = runStatus();
    expect(findings.filter((finding) => finding.startsWith('error'))).toEqual([]);
    expect(status.vip.holders).toHaveLength(1);
  });
});

describe('a second run', () => {
  it('reports no changes, and leaves the hosts unchanged', async () => {
    const before = await takeSnapshots();
    const second = site();
    expect(changed(second)).toEqual([]);
    expect(second).toMatchObject({ code: 0, failures: [] });
    expect(second.recap.map(({ changed: count }) => count)).toEqual(selectedHosts.map(() => 0));
    expect(compareAllHosts(before, await takeSnapshots(), selectedHosts)).toEqual([]);
  });

  it('--check also reports no changes', () => {
    expect(site('--check', '--exit-code')).toMatchObject({ code: 0 });
  });
});

/** Matches resources that need a running cluster. On fresh hosts, `--check` mentions them only in a note. */
function needsCluster(line: string): boolean {
  return / (output|revoke the join credentials|coredns) /.test(line);
}
