import { z } from 'zod';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

export const kubeadmLeaveVars = z.strictObject({
  ...clusterShape,
  leaving: z
    .array(z.strictObject({ name: z.string(), address: z.string(), groups: z.array(z.string()) }))
    .describe('the hosts that leave; a machine that is gone for good is one too'),
  drainSeconds: z
    .int()
    .positive()
    .default(300)
    .describe('how long PodDisruptionBudgets and slow pods are waited for, for each host'),
  deleteAlone: z
    .boolean()
    .default(false)
    .describe('pods that nothing makes anew are deleted; else they are a reason to refuse'),
});

export type KubeadmLeaveVars = z.output<typeof kubeadmLeaveVars>;
export type LeavingHost = KubeadmLeaveVars['leaving'][number];
