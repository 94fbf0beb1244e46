import { fileExistsProbe } from '../../kube/api/record.ts';
import { backupProgram, backupTimer, backupTimerAbsent } from '../../kube/backup/timer.ts';
import { hostApiServer, listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { defineRole, file, service, unit } from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';
import { backupProgramScript } from './program.ts';
import { backupScheduleVars } from './vars.ts';

/**
 * Installs a systemd timer that backs up the cluster on this control-plane node and keeps the newest backups. Removes
 * the timer if `schedule` is `never`.
 */
export const backupSchedule = defineRole({
  name: 'backup-schedule',
  dir: import.meta.dirname,
  vars: backupScheduleVars,
  async run({ host, inventory, ensure, read, template }, vars) {
    if (vars.onlyUpdate === true && !(await read(fileExistsProbe(backupProgram)))) return;

    const { schedule } = vars;
    if (schedule === 'never') {
      await ensure(backupTimerAbsent());
      return;
    }
    const controlPlanes = listControlPlanes(inventory, vars.controlPlaneGroup);
    const program = backupProgramScript(vars, hostApiServer(host, vars), controlPlanes);
    const timerUnit = unit(backupTimer, { content: template('konverge-backup.timer.ejs', { schedule }) });
    await ensure(
      file(backupProgram, { ...rootFile, content: program.text, mode: 0o700 }),
      unit('konverge-backup.service', { content: template('konverge-backup.service.ejs', { program: backupProgram }) }),
      timerUnit,
      service(backupTimer, { enabled: true, running: true, restartOn: [timerUnit] }),
    );
  },
});
