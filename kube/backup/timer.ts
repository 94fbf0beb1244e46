import { type AnyResource, absent, type Probe, service, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';

export const backupProgram = '/usr/local/sbin/konverge-backup';
export const backupTimer = 'konverge-backup.timer';
export const backupTimerFile = `/etc/systemd/system/${backupTimer}`;

/** Directory for scheduled backups on a control-plane node. Only root can read it. */
export const scheduledBackupDir = '/var/lib/konverge/backups';

export const hasScheduledBackupsProbe: Probe<boolean> = {
  script: named('scheduled-backups', sh`ls -A ${scheduledBackupDir} 2>/dev/null || :`),
  parse: (out) => out.length > 0,
  assumed: false,
};

/** Keeps the backups. */
export const backupTimerAbsent = (): readonly AnyResource[] => [
  service(backupTimer, { enabled: false, running: false }),
  absent(backupTimerFile),
  absent('/etc/systemd/system/konverge-backup.service'),
  absent(backupProgram),
];
