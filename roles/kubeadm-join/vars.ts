import { z } from 'zod';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

export const kubeadmJoinVars = z.strictObject(clusterShape);

export type KubeadmJoinVars = z.output<typeof kubeadmJoinVars>;
