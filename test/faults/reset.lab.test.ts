/* evidence
needs: default cluster
keepsDefaultCluster: true
covers:
  [kube/drain, kube/etcd, kube/network, playbooks/remove.ts, playbooks/reset.ts, roles/kubeadm-leave,
   roles/kubeadm-reset]
proves:
  Reset: cluster with stubs
*/

import { afterAll, describe, expect, it } from 'vitest';
import { roleRecordsDir } from '../../lib/internal.ts';
import { listNodes, remove, waitUntil, whileLeaving } from '../e2e/leaving.ts';
import { changed, lab, playbook, site, ssh } from '../e2e/site.ts';
import { compareSnapshots, type Snapshot, takeSnapshot } from '../lab/snapshot.ts';

const reset = (...args: readonly string[]) =>
  whileLeaving(['wn02'], 'reset', '--limit', 'wn02', '--yes', 'wn02', ...args);
const userMount = '/var/lib/kubelet/mine';
const succeeded = { code: 0, failures: [] };

/** The roles of site.ts that prepare a host without joining it. */
const preparationTags =
  'preflight,hostname,package-repos,firewalld,selinux,swap,sysctl,chrony,runc,containerd,crictl,nerdctl,buildkit,kube-packages,cni-plugins,kube-images';

/** Fields that are ignored when comparing snapshots: timestamps and the runtime state of units. */
const volatileFields = ['mtime', 'invocation', 'since', 'state'];
const stableFacts = (snapshot: Snapshot): Snapshot =>
  Object.fromEntries(
    Object.entries(snapshot).map(([key, fact]) => [
      key,
      Object.fromEntries(Object.entries(fact).filter(([label]) => !volatileFields.includes(label))),
    ]),
  );

describe('resetting a worker', () => {
  afterAll(() => {
    ssh('wn02', `umount ${userMount} 2>/dev/null; iptables -D INPUT -s 192.0.2.1 -j DROP 2>/dev/null; true`);
  });

  let before: Snapshot = {};

  it('setup: the host is prepared and joined', async () => {
    lab('reset', 'wn02');
    expect(site('--limit', 'wn02', '--tags', preparationTags)).toMatchObject(succeeded);
    before = await takeSnapshot('wn02');
    expect(site()).toMatchObject(succeeded);
  });

  it('is refused for a member of a running cluster', () => {
    const run = playbook('playbooks/reset.ts', '--limit', 'wn02', '--yes', 'wn02');
    expect(run.code).toBe(2);
    expect(run.failures[0]?.error.message).toContain('wn02 is a member of a running cluster');
  });

  it('is refused while a foreign mount is in the kubelet directory', () => {
    ssh(
      'wn02',
      `mkdir -p /srv/precious ${userMount} && echo data >/srv/precious/file && mount --bind /srv/precious ${userMount}`,
    );
    ssh(
      'wn02',
      'iptables -I INPUT -s 192.0.2.1 -j DROP && mkdir -p /etc/kubernetes/manifests && : >/etc/kubernetes/manifests/.theirs',
    );
    for (const args of [['--check'], []]) {
      const run = remove(['wn02'], ...args);
      expect(run.code).toBe(2);
      expect(run.failures[0]?.error.message).toContain(userMount);
    }
    expect(listNodes()).toContain('wn02');
    expect(ssh('wn02', 'cat /srv/precious/file; systemctl is-active kubelet')).toBe('data\nactive');
  });

  it('removes only the Kubernetes state', () => {
    ssh('wn02', `umount ${userMount}`);
    expect(remove(['wn02'])).toMatchObject(succeeded);
    const rules = ssh(
      'wn02',
      'iptables-save; ip route; ip -o link; ls -A /run/netns /var/lib/kubelet 2>/dev/null || true',
    );
    expect(rules).toContain('-A INPUT -s 192.0.2.1/32 -j DROP');
    expect(rules).not.toMatch(/KUBE-|cali-|cni0|k8s-pod-network|10\.244\./);
    expect(ssh('wn02', 'cat /srv/precious/file; ls -A /etc/kubernetes/manifests')).toBe('data\n.theirs');
    expect(changed(reset())).toEqual([]);
  });

  it('restores the state before the join, apart from the exceptions in docs/operations/add-remove-nodes.md', async () => {
    // kubeadm refuses to join a host that already has a static pod manifest.
    ssh('wn02', 'rm /etc/kubernetes/manifests/.theirs');
    const differences = compareSnapshots(stableFacts(before), stableFacts(await takeSnapshot('wn02')));
    // The kubelet is disabled, kubectl has created its cache directory, and the records of all roles are removed.
    expect(differences.map((line) => line.split('  ')[0])).toEqual([
      '- file /etc/systemd/system/multi-user.target.wants/kubelet.service',
      '+ file /root/.kube',
      `- file ${roleRecordsDir}`,
      `- file ${roleRecordsDir}/containerd.json`,
      `- file ${roleRecordsDir}/leftovers.json`,
      `- file ${roleRecordsDir}/sysctl-konverge.json`,
      '- unit kubelet.service',
    ]);
  });

  it('allows rejoining repeatedly without a reboot', async () => {
    for (let round = 1; round <= 4; round++) {
      expect(site()).toMatchObject(succeeded);
      expect(listNodes()).toContain('wn02');
      expect(remove(['wn02'])).toMatchObject(succeeded);
    }
    expect(site()).toMatchObject(succeeded);
    await waitUntil('site.ts has nothing to do', 300, () => changed(site()).length === 0);
  });
});
