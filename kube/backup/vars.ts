import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { clusterShape, externalEtcdSchema } from '../kubeadm/settings.ts';

/** The `backup` section of the cluster vars. */
export const backupSettings = z.strictObject({
  directory: z
    .string()
    .min(1)
    .refine((path) => !/^[a-z][a-z\d+]*:\/\//i.test(path), {
      message: 'is a URL, but backups are written to a directory on the controller',
      params: { fix: 'name a directory, and copy the files from there to remote storage' },
    })
    .default('backups')
    .describe('directory on the controller, relative to the inventory directory'),
  recipients: z
    .array(fields.pattern(/^age1[0-9a-z]+$/, 'is not an age public key', 'age1example0public0key'))
    .optional()
    .describe('age public keys to encrypt backups to, or [] for plain backups; default: those in .age-recipients'),
  schedule: fields
    .pattern(/^[\w*.,:/ -]+$/, 'is not a systemd calendar expression', 'Mon..Fri 04:00')
    .default('01:30')
    .describe('when each control-plane node takes a local backup, in systemd.time(7) format, or never'),
  keep: z
    .int()
    .min(1)
    .default(14)
    .describe('number of backups to keep per cluster; older ones are deleted after each backup'),
});

export const backupVars = backupSettings.omit({ schedule: true }).extend({
  directory: z.string().startsWith('/').describe('directory on the controller'),
  cluster: z.string().describe('cluster name, used as the prefix of backup file names'),
  versions: z
    .record(z.string(), z.string().optional())
    .describe('component versions to record in the backup; a running version replaces its entry'),
  before: clusterShape.version.optional().describe('skip the backup if the cluster is already at this version'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
  externalEtcd: externalEtcdSchema.optional().describe('connection settings for external etcd'),
});

export type BackupVars = z.output<typeof backupVars>;
