import { type AnyResource, absent, service } from '../../lib/index.ts';

export const backupProgram = '/usr/local/sbin/konverge-backup';
export const backupTimer = 'konverge-backup.timer';
export const backupTimerFile = `/etc/systemd/system/${backupTimer}`;

/** Directory for scheduled backups on a control-plane node. Only root can read it. */
export const scheduledBackupDir = '/var/lib/konverge/backups';

/** Keeps the backups. */
export const backupTimerAbsent = (): readonly AnyResource[] => [
  service(backupTimer, { enabled: false, running: false }),
  absent(backupTimerFile),
  absent('/etc/systemd/system/konverge-backup.service'),
  absent(backupProgram),
];
