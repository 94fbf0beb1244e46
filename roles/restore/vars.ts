import { z } from 'zod';
import { clusterShape, defaultEtcdDataDir } from '../../lib/kubernetes/internal.ts';

export const restoreVars = z.strictObject({
  step: z.enum(['stage', 'stop', 'swap', 'serve', 'refresh', 'finish']).describe('one play each, in this order'),
  from: z.string().startsWith('/').describe('the backup, on this machine'),
  sha256: z.string().describe('of that file'),
  id: z
    .string()
    .regex(/^[\w-]+$/)
    .describe('of a restore that begins now; one that was broken off keeps its own'),
  cluster: z.string().describe('name of the cluster; the backup must be of it'),
  members: z
    .array(z.strictObject({ name: z.string(), address: z.ipv4() }))
    .min(1)
    .describe('who runs etcd afterwards'),
  external: z.boolean().describe('etcd is a service of its own'),
  dataDir: z.string().startsWith('/').default(defaultEtcdDataDir).describe('where its data lie'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

export type RestoreVars = z.output<typeof restoreVars>;
