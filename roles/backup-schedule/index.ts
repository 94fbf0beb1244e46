import { absent, defineRole, file, type Script, service, sh, unit } from '../../lib/index.ts';
import { hostApiServer } from '../../lib/kubernetes/internal.ts';
import { archiveName, archiveScript } from '../backup/archive-script.ts';
import { backupScheduleVars } from './vars.ts';

const program = '/usr/local/sbin/konverge-backup';
const timer = 'konverge-backup.timer';
const units = '/etc/systemd/system';

/** Where the backups of a host lie; for root alone. */
export const scheduledBackupDir = '/var/lib/konverge/backups';

/** Afterwards the control plane makes a backup of the cluster by itself whenever `schedule` says, and keeps the newest; without a schedule, never. */
export const backupSchedule = defineRole({
  name: 'backup-schedule',
  dir: import.meta.dirname,
  vars: backupScheduleVars,
  async run({ host, ensure, template }, vars) {
    const { schedule, cluster, keep } = vars;
    if (schedule === undefined) {
      await ensure(
        service(timer, { enabled: false, running: false }),
        absent(`${units}/${timer}`),
        absent(`${units}/konverge-backup.service`),
        absent(program),
      );
      return;
    }
    const made = archiveScript(vars, hostApiServer(host, vars), `${scheduledBackupDir}/.new`);
    const when = unit(timer, { content: template('konverge-backup.timer.ejs', { schedule }) });
    await ensure(
      file(program, { content: keeping(made, cluster, keep).text, mode: 0o700 }),
      unit('konverge-backup.service', { content: template('konverge-backup.service.ejs', { program }) }),
      when,
      service(timer, { enabled: true, running: true, restartOn: [when] }),
    );
  },
});

/** The archive gets its name when it is whole, and only then does an older one go. */
const keeping = (made: Script, cluster: string, keep: number): Script => sh`#!/bin/sh
# Kept by konverge; changes made here are undone.
${made}
cd ${scheduledBackupDir} && mv .new/${archiveName} ${`${cluster}-`}"$(date -u +%Y-%m-%dT%H%M%SZ)".tgz && remove_tree .new || exit 1
ls | grep ${`^${cluster}-[0-9TZ-]*[.]tgz$`} | sort -r | tail -n +${keep + 1} | while read -r old; do rm -f "$old"; done
`;

export { backupScheduleVars } from './vars.ts';

/** @deprecated Use `scheduledBackupDir`. */
export { scheduledBackupDir as backupsOnHost };
