/* evidence
needs: default cluster
keepsDefaultCluster: true
covers: [lib/connection, lib/engine, roles/crictl, roles/kube-packages, roles/preflight, roles/swap]
proves:
  Failures of one host: cluster with stubs
*/

import { describe, expect, it } from 'vitest';
import { lab, labInventory, site, ssh } from '../e2e/site.ts';

/** Common failures must give exit code 2 or 4 and a clear message, and must not affect the other hosts. */

const otherFailedHosts = (run: ReturnType<typeof site>, failed: string): readonly string[] =>
  run.recap
    .filter(({ host, failed: count, unreachable }) => host !== failed && (count > 0 || unreachable))
    .map(({ host }) => host);

describe('failures on one host', () => {
  it('a stopped host is reported as unreachable', () => {
    lab('stop', 'wn02');
    try {
      const run = site('--tags', 'chrony,sysctl');
      expect(run.code).toBe(4);
      expect(run.recap.find(({ host }) => host === 'wn02')).toMatchObject({ unreachable: true });
      expect(otherFailedHosts(run, 'wn02')).toEqual([]);
    } finally {
      lab('start', 'wn02');
    }
  });

  it('a changed host key is rejected', () => {
    const run = site('--tags', 'sysctl', ...labInventory('wrong-key'));
    expect(run.code).toBe(4);
    expect(run.failures).toMatchObject([
      { host: 'wn01', error: { code: 'Unreachable', message: expect.stringMatching(/key/i) } },
    ]);
    expect(otherFailedHosts(run, 'wn01')).toEqual([]);
  });

  it('a wrong sudo password is reported', () => {
    const run = site('--tags', 'sysctl', ...labInventory('wrong-password'));
    expect(run.code).toBe(4);
    expect(run.failures).toMatchObject([
      { host: 'wn02', error: { code: 'BecomeFailed', message: expect.stringMatching(/password/) } },
    ]);
    expect(otherFailedHosts(run, 'wn02')).toEqual([]);
  });

  it('a sudo user works with and without a password', () => {
    expect(site('--tags', 'sysctl', ...labInventory('sudo'))).toMatchObject({ code: 0, failures: [] });
  });

  it('a full disk is reported with a fix', () => {
    ssh(
      'wn01',
      'mkdir -p /etc/nerdctl && rm -f /etc/nerdctl/nerdctl.toml && mount -t tmpfs -o size=4k,nr_inodes=3 none /etc/nerdctl && head -c 4096 /dev/zero > /etc/nerdctl/full',
    );
    try {
      const run = site('--tags', 'nerdctl');
      expect(run.code).toBe(2);
      expect(run.failures).toMatchObject([{ host: 'wn01', error: { fix: expect.stringMatching(/disk|space|full/i) } }]);
      expect(otherFailedHosts(run, 'wn01')).toEqual([]);
    } finally {
      ssh('wn01', 'umount /etc/nerdctl');
    }
    expect(site('--tags', 'nerdctl')).toMatchObject({ code: 0 });
  });

  it('a missing package version is reported', () => {
    const run = site('--tags', 'kube-packages', '--limit', 'workers', '-e', 'versions.kubernetes=1.34.99');
    expect(run.code).toBe(2);
    expect(run.failures[0]?.error.message).toMatch(/1\.34\.99/);
  });

  it('a download with the wrong checksum is rejected', () => {
    const checksum = '0'.repeat(64);
    ssh('wn01', 'rm -f /usr/local/bin/crictl');
    const run = site('--tags', 'crictl', '--limit', 'wn01', ...labInventory('bad-checksum'));
    expect(run.code).toBe(2);
    expect(JSON.stringify(run.failures[0]?.error)).toMatch(/sha256|checksum/);
    expect(JSON.stringify(run.failures[0]?.error)).toContain(checksum.slice(0, 12));
    expect(site('--tags', 'crictl', '--limit', 'wn01')).toMatchObject({ code: 0 });
  });

  it('preflight reports a port that is in use', () => {
    lab('reset', 'wn01');
    ssh('wn01', 'systemd-run --quiet --unit=taker --socket-property=ListenStream=10250 cat');
    const run = site('--tags', 'preflight');
    expect(run.code).toBe(2);
    expect(run.failures).toMatchObject([{ host: 'wn01', error: { message: expect.stringMatching(/10250/) } }]);
    expect(otherFailedHosts(run, 'wn01')).toEqual([]);
    ssh('wn01', 'systemctl stop taker.socket');
    expect(site()).toMatchObject({ code: 0, failures: [] });
  });

  it('swap is turned off and disabled in fstab', () => {
    ssh(
      'wn01',
      'fallocate -l 32M /var/lib/kubelet/swapfile && mkswap -q /var/lib/kubelet/swapfile && swapon /var/lib/kubelet/swapfile',
    );
    ssh('wn01', 'echo "/var/lib/kubelet/swapfile none swap sw 0 0" >> /etc/fstab');
    const run = site('--tags', 'swap', '--limit', 'wn01');
    expect(run.code).toBe(0);
    expect(ssh('wn01', 'tail -n +2 /proc/swaps')).toBe('');
    expect(ssh('wn01', 'grep -c "^[^#].*swapfile" /etc/fstab || :')).toBe('0');
    ssh('wn01', 'sed -i /swapfile/d /etc/fstab && rm /var/lib/kubelet/swapfile');
  });
});
