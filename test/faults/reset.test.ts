import { afterAll, describe, expect, it } from 'vitest';
import { nodes, remove, until, whileLeaving } from '../e2e/leaving.ts';
import { changed, lab, on, playbook, site } from '../e2e/site.ts';
import { compareSnapshots, type Snapshot, takeSnapshot } from '../lab/snapshot.ts';

const reset = (...words: readonly string[]) =>
  whileLeaving(['wn02'], 'reset', '--limit', 'wn02', '--yes', 'wn02', ...words);
const mine = '/var/lib/kubelet/mine';
const well = { code: 0, failures: [] };

/** The roles of site.ts that make a host ready for Kubernetes, without it. */
const preparing =
  'preflight,hostname,package-repos,firewalld,selinux,swap,sysctl,chrony,runc,containerd,crictl,nerdctl,buildkit,kube-packages,cni-plugins,kube-images';

/** Not when and how often: what a file, a package, a kernel setting is, and which units start at boot. */
const passing = ['mtime', 'invocation', 'since', 'state'];
const lasting = (snapshot: Snapshot): Snapshot =>
  Object.fromEntries(
    Object.entries(snapshot).map(([key, fact]) => [
      key,
      Object.fromEntries(Object.entries(fact).filter(([label]) => !passing.includes(label))),
    ]),
  );

describe('a worker goes back to before Kubernetes', () => {
  afterAll(() => {
    on('wn02', `umount ${mine} 2>/dev/null; iptables -D INPUT -s 192.0.2.1 -j DROP 2>/dev/null; true`);
  });

  let before: Snapshot = {};

  it('that had been ready for it, and joined', async () => {
    lab('reset', 'wn02');
    expect(site('--limit', 'wn02', '--tags', preparing)).toMatchObject(well);
    before = await takeSnapshot('wn02');
    expect(site()).toMatchObject(well);
  });

  it('not while it belongs to a cluster that lives', () => {
    const run = playbook('playbooks/reset.ts', '--limit', 'wn02', '--yes', 'wn02');
    expect(run.code).toBe(2);
    expect(run.failures[0]?.error.message).toContain('wn02 belongs to a cluster that lives');
  });

  it('not while something of somebody else is mounted in the folder of the kubelet', () => {
    on('wn02', `mkdir -p /srv/precious ${mine} && echo data >/srv/precious/file && mount --bind /srv/precious ${mine}`);
    on(
      'wn02',
      'iptables -I INPUT -s 192.0.2.1 -j DROP && mkdir -p /etc/kubernetes/manifests && : >/etc/kubernetes/manifests/.theirs',
    );
    for (const words of [['--check'], []]) {
      const run = remove(['wn02'], ...words);
      expect(run.code).toBe(2);
      expect(run.failures[0]?.error.message).toContain(mine);
    }
    expect(nodes()).toContain('wn02');
    expect(on('wn02', 'cat /srv/precious/file; systemctl is-active kubelet')).toBe('data\nactive');
  });

  it('and then only what is Kubernetes’ own is gone', () => {
    on('wn02', `umount ${mine}`);
    expect(remove(['wn02'])).toMatchObject(well);
    const rules = on(
      'wn02',
      'iptables-save; ip route; ip -o link; ls -A /run/netns /var/lib/kubelet 2>/dev/null || true',
    );
    expect(rules).toContain('-A INPUT -s 192.0.2.1/32 -j DROP');
    expect(rules).not.toMatch(/KUBE-|cali-|cni0|k8s-pod-network|10\.244\./);
    expect(on('wn02', 'cat /srv/precious/file; ls -A /etc/kubernetes/manifests')).toBe('data\n.theirs');
    expect(changed(reset())).toEqual([]);
  });

  it('as it was before it joined, but for what docs/remove.md names', async () => {
    // kubeadm joins no host that has a manifest already.
    on('wn02', 'rm /etc/kubernetes/manifests/.theirs');
    const moved = compareSnapshots(lasting(before), lasting(await takeSnapshot('wn02')));
    // The kubelet does not start at boot, and kubectl has a folder for what it remembers.
    expect(moved.map((line) => line.split('  ')[0])).toEqual([
      '- file /etc/systemd/system/multi-user.target.wants/kubelet.service',
      '+ file /root/.kube',
      '- unit kubelet.service',
    ]);
  });

  it('and joins again without a reboot, each time', async () => {
    for (let round = 1; round <= 4; round++) {
      expect(site()).toMatchObject(well);
      expect(nodes()).toContain('wn02');
      expect(remove(['wn02'])).toMatchObject(well);
    }
    expect(site()).toMatchObject(well);
    await until('site.ts has nothing to do', 300, () => changed(site()).length === 0);
  });
});
