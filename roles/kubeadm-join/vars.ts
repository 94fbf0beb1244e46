import { z } from 'zod';
import { fromCatalogue } from '../../kube/downloads/defaults.ts';
import { clusterDefaultsShape, resolveKubernetes } from '../../kube/kubeadm/defaults.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';

export const kubeadmJoinVars = z.strictObject(clusterShape);

export type KubeadmJoinVars = z.output<typeof kubeadmJoinVars>;

/** The vars that the role accepts. Add a var to `kubeadmJoinVars`; this schema only derives the omitted ones. */
export const kubeadmJoinInput = kubeadmJoinVars
  .extend(clusterDefaultsShape)
  .transform(fromCatalogue((vars, catalogue) => ({ ...vars, ...resolveKubernetes(vars, catalogue) })));
