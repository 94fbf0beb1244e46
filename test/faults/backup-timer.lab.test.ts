/* evidence
needs: default cluster
keepsDefaultCluster: true
covers: [cluster/features/backup.ts, kube/backup, roles/backup-schedule]
proves:
  Backups on a schedule: cluster with stubs
*/

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { site, ssh } from '../e2e/site.ts';
import { runStatus } from '../e2e/status.ts';
import { groups } from '../lab/layout.ts';

// Scheduled backups on control-plane nodes: the timer, retention and failure reporting.

const args = ['-e', 'backup.schedule="*:*:0/20"', '-e', 'backup.keep=2'];
const folder = '/var/lib/konverge/backups';
const listBackups = (host: 'mn01' | 'mn02' | 'mn03') => ssh(host, `ls ${folder} 2>/dev/null || :`).split('\n');

it('the timer creates backups and keeps the newest two', async () => {
  expect(site('--tags', 'backup-schedule', ...args)).toMatchObject({ code: 0, failures: [] });
  // Remove the timer's random delay of up to ten minutes.
  const dropInDir = '/run/systemd/system/konverge-backup.timer.d';
  for (const host of groups.controlPlane) {
    ssh(
      host,
      `mkdir -p ${dropInDir} && printf '[Timer]\nRandomizedDelaySec=0\nAccuracySec=1s\n' >${dropInDir}/soon.conf`,
    );
    ssh(host, 'systemctl daemon-reload && systemctl restart konverge-backup.timer');
  }
  const first = new Set<string>();
  while (
    groups.controlPlane.some((host) => listBackups(host).every((name) => name === '' || first.has(`${host} ${name}`)))
  ) {
    await sleep(1000);
  }
  for (const host of groups.controlPlane) first.add(`${host} ${listBackups(host)[0]}`);
  // Wait for three more backups.
  await sleep(65_000);
  for (const host of groups.controlPlane) {
    expect(listBackups(host)).toHaveLength(2);
    expect(first).not.toContain(`${host} ${listBackups(host)[0]}`);
    expect(ssh(host, `for f in ${folder}/*.tgz; do tar -tzf $f | grep -c -e pki/ca.key -e 'snapshot'; done`)).toBe(
      '2\n2',
    );
  }
});

it('a backup fails on a full disk, leaves no file, and is reported by status', () => {
  ssh('mn02', `systemctl stop konverge-backup.timer && mount -t tmpfs -o size=100k none ${folder}`);
  ssh('mn02', 'systemctl start konverge-backup.service || :');
  expect(listBackups('mn02')).toEqual(['']);
  expect(runStatus(...args).findings).toContain('warning: mn02: the last scheduled backup failed');
  ssh('mn02', `umount ${folder} && systemctl start konverge-backup.service`);
  expect(runStatus(...args).findings.filter((finding) => finding.includes('last scheduled backup'))).toEqual([]);
});

it('the schedule never removes the timer and keeps the backups, and the default installs it again', () => {
  expect(site('--tags', 'backup-schedule', '-e', 'backup.schedule=never')).toMatchObject({ code: 0, failures: [] });
  for (const host of groups.controlPlane) {
    expect(ssh(host, 'systemctl cat konverge-backup.timer >/dev/null 2>&1 && echo there || echo gone')).toBe('gone');
    expect(listBackups(host)).toHaveLength(2);
    ssh(host, `rm -r /run/systemd/system/konverge-backup.timer.d ${folder} && systemctl daemon-reload`);
  }
  expect(site('--tags', 'backup-schedule')).toMatchObject({ code: 0, failures: [] });
  for (const host of groups.controlPlane) expect(ssh(host, 'systemctl is-active konverge-backup.timer')).toBe('active');
});
