import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { on, site } from '../e2e/site.ts';
import { statusNow } from '../e2e/status.ts';
import { groups } from '../lab/layout.ts';

// Backups that control planes make by themselves: by the timer, so many as are to be kept, and told when one fails.

const words = ['-e', 'backup.schedule="*:*:0/20"', '-e', 'backup.keep=2'];
const folder = '/var/lib/konverge/backups';
const kept = (host: 'mn01' | 'mn02' | 'mn03') => on(host, `ls ${folder} 2>/dev/null || :`).split('\n');

it('the timer makes them, and the newest two stay', async () => {
  expect(site('--tags', 'backup-schedule', ...words)).toMatchObject({ code: 0, failures: [] });
  // Control planes begin within ten minutes of each other; here within a second.
  const soon = '/run/systemd/system/konverge-backup.timer.d';
  for (const host of groups.controlPlane) {
    on(host, `mkdir -p ${soon} && printf '[Timer]\nRandomizedDelaySec=0\nAccuracySec=1s\n' >${soon}/soon.conf`);
    on(host, 'systemctl daemon-reload && systemctl restart konverge-backup.timer');
  }
  const first = new Set<string>();
  while (groups.controlPlane.some((host) => kept(host).every((name) => name === '' || first.has(`${host} ${name}`)))) {
    await sleep(1000);
  }
  for (const host of groups.controlPlane) first.add(`${host} ${kept(host)[0]}`);
  // Three more turns of the timer.
  await sleep(65_000);
  for (const host of groups.controlPlane) {
    expect(kept(host)).toHaveLength(2);
    expect(first).not.toContain(`${host} ${kept(host)[0]}`);
    expect(on(host, `for f in ${folder}/*.tgz; do tar -tzf $f | grep -c -e pki/ca.key -e 'snapshot'; done`)).toBe(
      '2\n2',
    );
  }
});

it('one that finds no room fails, leaves nothing behind, and status.ts tells', () => {
  on('mn02', `systemctl stop konverge-backup.timer && mount -t tmpfs -o size=100k none ${folder}`);
  on('mn02', 'systemctl start konverge-backup.service || :');
  expect(kept('mn02')).toEqual(['']);
  expect(statusNow(...words).findings).toContain('warning: mn02: its own last backup failed');
  on('mn02', `umount ${folder} && systemctl start konverge-backup.service`);
  expect(statusNow(...words).findings.filter((finding) => finding.includes('own last backup'))).toEqual([]);
});

it('without a schedule there is no timer, and the backups stay', () => {
  expect(site('--tags', 'backup-schedule')).toMatchObject({ code: 0, failures: [] });
  for (const host of groups.controlPlane) {
    expect(on(host, 'systemctl cat konverge-backup.timer >/dev/null 2>&1 && echo there || echo gone')).toBe('gone');
    expect(kept(host)).toHaveLength(2);
    on(host, `rm -r /run/systemd/system/konverge-backup.timer.d ${folder} && systemctl daemon-reload`);
  }
});
