import { z } from 'zod';
import { suppliedAuthorities } from '../../kube/certificates/authorities.ts';
import { checkHostInGroup, listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { fromCatalogue } from '../../kube/downloads/defaults.ts';
import { clusterDefaultsShape, resolveKubernetes } from '../../kube/kubeadm/defaults.ts';
import { clusterShape, kubeadmSettings } from '../../kube/kubeadm/settings.ts';
import type { Diagnostic, HostView } from '../../lib/index.ts';

export const kubeadmInitVars = z
  .strictObject({
    ...clusterShape,
    authorities: suppliedAuthorities,
    assumeNoCluster: kubeadmSettings.shape.assumeNoCluster,
  })
  .extend(clusterDefaultsShape)
  .transform(
    fromCatalogue((vars, catalogue, isDefault) => ({ ...vars, ...resolveKubernetes(vars, catalogue, isDefault) })),
  );

export type KubeadmInitVars = z.output<typeof kubeadmInitVars>;

export function checkVars(
  vars: KubeadmInitVars,
  host: HostView,
  inventory: readonly HostView[],
): readonly Diagnostic[] {
  const { controlPlaneGroup, assumeNoCluster } = vars;
  const names = listControlPlanes(inventory, controlPlaneGroup).map(({ name }) => name);

  return [
    ...checkHostInGroup(controlPlaneGroup, host),
    ...assumeNoCluster
      .filter((name) => !names.includes(name))
      .map((name) => ({
        message: `assumeNoCluster: ${name} is not a control-plane node`,
        fix: `list only hosts in ${controlPlaneGroup}`,
      })),
  ];
}
