import { z } from 'zod';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

export const kubeadmResetVars = z.strictObject({
  ...clusterShape,
  givenUp: z
    .boolean()
    .default(false)
    .describe('the whole cluster is given up; without it a host that still belongs to one is refused'),
});

export type KubeadmResetVars = z.output<typeof kubeadmResetVars>;
