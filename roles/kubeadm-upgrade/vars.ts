import { z } from 'zod';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

export const kubeadmUpgradeVars = z.strictObject({
  step: z.enum(['resume', 'upgrade']).describe('one play each, in this order'),
  ...clusterShape,
});

export type KubeadmUpgradeVars = z.output<typeof kubeadmUpgradeVars>;
