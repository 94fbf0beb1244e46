import { z } from 'zod';
import { archiveName, archiveScript } from '../../kube/backup/archive-script.ts';
import { backupProgram, backupTimer, backupTimerAbsent, scheduledBackupDir } from '../../kube/backup/timer.ts';
import { backupSettings, backupVars } from '../../kube/backup/vars.ts';
import { hostApiServer, listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { defineRole, file, type Script, service, sh, unit } from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';

const backupScheduleVars = z.strictObject({
  ...backupVars.pick({ cluster: true, versions: true }).shape,
  schedule: backupSettings.shape.schedule,
  ...backupVars.pick({ keep: true, controlPlaneGroup: true, apiPort: true, externalEtcd: true }).shape,
});

/**
 * Installs a systemd timer that backs up the cluster on this control-plane node and keeps the newest backups. Removes
 * the timer if `schedule` is not set.
 */
export const backupSchedule = defineRole({
  name: 'backup-schedule',
  dir: import.meta.dirname,
  vars: backupScheduleVars,
  async run({ host, inventory, ensure, template }, vars) {
    const { schedule, cluster, keep } = vars;
    if (schedule === undefined) {
      await ensure(backupTimerAbsent());
      return;
    }
    const controlPlanes = listControlPlanes(inventory, vars.controlPlaneGroup);
    const createArchive = archiveScript(vars, hostApiServer(host, vars), `${scheduledBackupDir}/.new`, controlPlanes);
    const timerUnit = unit(backupTimer, { content: template('konverge-backup.timer.ejs', { schedule }) });
    await ensure(
      file(backupProgram, { ...rootFile, content: backupScript(createArchive, cluster, keep).text, mode: 0o700 }),
      unit('konverge-backup.service', { content: template('konverge-backup.service.ejs', { program: backupProgram }) }),
      timerUnit,
      service(backupTimer, { enabled: true, running: true, restartOn: [timerUnit] }),
    );
  },
});

/** The archive gets its final name only when it is complete, and older backups are deleted only after that. */
const backupScript = (createArchive: Script, cluster: string, keep: number): Script => sh`#!/bin/sh
# Managed by konverge. Local changes are overwritten.
${createArchive}
cd ${scheduledBackupDir} && mv .new/${archiveName} ${`${cluster}-`}"$(date -u +%Y-%m-%dT%H%M%SZ)".tgz && remove_tree .new || exit 1
ls | grep ${`^${cluster}-[0-9TZ-]*[.]tgz$`} | sort -r | tail -n +${keep + 1} | while read -r old; do rm -f "$old"; done
`;
