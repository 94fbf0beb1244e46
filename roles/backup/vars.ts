import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { clusterShape, externalEtcdSchema } from '../../lib/kubernetes/internal.ts';

/** What an operator may say. */
export const backupSettings = z.strictObject({
  directory: z.string().min(1).default('backups').describe('on this machine; relative to the folder of the inventory'),
  recipients: z
    .array(fields.pattern(/^age1[0-9a-z]+$/, 'is no public key of age', 'age1example0public0key'))
    .default([])
    .describe('who can open a backup, by their public keys; [] = it lies there unencrypted, for your user alone'),
  schedule: fields
    .pattern(/^[\w*.,:/ -]+$/, 'is no time', 'Mon..Fri 04:00')
    .optional()
    .describe(
      'when each control plane makes a backup that stays there, as systemd.time(7) writes it: 01:30; absent = never',
    ),
  keep: z.int().min(1).default(14).describe('so many of a cluster stay; older ones are deleted after a new one'),
});

export const backupVars = backupSettings.omit({ schedule: true }).extend({
  directory: z.string().startsWith('/').describe('on this machine'),
  cluster: z.string().describe('name of the cluster; backups are called after it'),
  versions: z.record(z.string(), z.string().optional()).describe('those of the inventory, kept in the backup'),
  before: clusterShape.version.optional().describe('only while the cluster is not at this version yet'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
  externalEtcd: externalEtcdSchema.optional().describe('how the API servers reach an etcd that runs by itself'),
});

export type BackupVars = z.output<typeof backupVars>;
