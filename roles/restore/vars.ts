import { z } from 'zod';
import { clusterShape, externalEtcdSchema } from '../../kube/kubeadm/settings.ts';
import { defaultEtcdDataDir } from '../../kube/paths.ts';

export const restoreVars = z.strictObject({
  step: z
    .enum(['stage', 'stop', 'swap', 'serve', 'refresh', 'finish', 'secrets', 'dns'])
    .describe('step to run; use one play per step, in this order'),
  from: z.string().startsWith('/').describe('path of the backup on the controller'),
  sha256: z.string().describe('checksum of that file'),
  id: z
    .string()
    .regex(/^[\w-]+$/)
    .describe('ID for a new restore; an interrupted restore keeps its ID'),
  cluster: z.string().describe('cluster name, which must match the backup'),
  members: z
    .array(z.strictObject({ name: z.string(), address: z.ipv4() }))
    .min(1)
    .describe('etcd members after the restore'),
  external: z.boolean().describe('true for external etcd, false for stacked etcd'),
  externalEtcd: externalEtcdSchema.optional().describe('connection settings for external etcd, for the step secrets'),
  dataDir: z.string().startsWith('/').default(defaultEtcdDataDir).describe('etcd data directory'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

export type RestoreVars = z.output<typeof restoreVars>;
