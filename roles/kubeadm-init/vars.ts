import { z } from 'zod';
import { clusterShape, kubeadmSettings } from '../../lib/kubernetes/internal.ts';

export const kubeadmInitVars = z.strictObject({
  ...clusterShape,
  assumeNoCluster: kubeadmSettings.shape.assumeNoCluster,
});

export type KubeadmInitVars = z.output<typeof kubeadmInitVars>;
