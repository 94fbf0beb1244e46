import { z } from 'zod';
import { scheduledBackupDir } from '../../kube/backup/timer.ts';
import { backupSettings, backupVars } from '../../kube/backup/vars.ts';

const reserve = z.strictObject({
  path: z.string().startsWith('/').describe('a directory; the reserve counts if the backups share its file system'),
  free: z.string().describe('a percentage of that file system, or a quantity such as 1Gi'),
});

export const backupScheduleVars = z.strictObject({
  ...backupVars.pick({ cluster: true, versions: true }).shape,
  schedule: backupSettings.shape.schedule,
  onlyUpdate: z.boolean().optional().describe('change nothing on a host that does not have the timer'),
  reserves: z
    .array(reserve)
    .default([{ path: scheduledBackupDir, free: '15%' }])
    .describe("the disk space that a backup must leave free, such as the kubelet's eviction thresholds"),
  ...backupVars.pick({ keep: true, controlPlaneGroup: true, apiPort: true, externalEtcd: true }).shape,
});

export type BackupScheduleVars = z.output<typeof backupScheduleVars>;
