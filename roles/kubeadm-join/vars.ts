import { z } from 'zod';
import { fromCatalogue } from '../../kube/downloads/defaults.ts';
import { clusterDefaultsShape, resolveKubernetes } from '../../kube/kubeadm/defaults.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';

export const kubeadmJoinVars = z
  .strictObject(clusterShape)
  .extend(clusterDefaultsShape)
  .transform(
    fromCatalogue((vars, catalogue, isDefault) => ({ ...vars, ...resolveKubernetes(vars, catalogue, isDefault) })),
  );

export type KubeadmJoinVars = z.output<typeof kubeadmJoinVars>;
