import { type AnyResource, absent, type Script, service, sh } from '../../lib/index.ts';

export const backupProgram = '/usr/local/sbin/konverge-backup';
export const backupTimer = 'konverge-backup.timer';
export const backupTimerFile = `/etc/systemd/system/${backupTimer}`;

/** Directory for scheduled backups on a control-plane node. Only root can read it. */
export const scheduledBackupDir = '/var/lib/konverge/backups';

/** Prints the file name of the newest one, if any. */
export const printNewestScheduledBackup: Script = sh`ls ${scheduledBackupDir} 2>/dev/null | grep 'Z[.]tgz$' | tail -n 1`;

/** Keeps the backups. */
export const backupTimerAbsent = (): readonly AnyResource[] => [
  service(backupTimer, { enabled: false, running: false }),
  absent(backupTimerFile),
  absent('/etc/systemd/system/konverge-backup.service'),
  absent(backupProgram),
];
