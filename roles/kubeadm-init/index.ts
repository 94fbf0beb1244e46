import { defineRole } from '../../lib/index.ts';
import { checkHostInGroup, listControlPlanes } from '../../lib/kubernetes/internal.ts';
import { startCluster } from './start-cluster.ts';
import { kubeadmInitVars } from './vars.ts';

/**
 * Afterwards the cluster exists: one control plane of the inventory runs it. Meant for every control plane, one at a time;
 * only the first that this run has not lost starts anything, and only when none has a cluster.
 */
export const kubeadmInit = defineRole({
  name: 'kubeadm-init',
  vars: kubeadmInitVars,
  refuse({ controlPlaneGroup, assumeNoCluster }, host, inventory) {
    const names = listControlPlanes(inventory, controlPlaneGroup).map(({ name }) => name);
    return [
      ...checkHostInGroup(controlPlaneGroup, host),
      ...assumeNoCluster
        .filter((name) => !names.includes(name))
        .map((name) => ({
          message: `assumeNoCluster: no control plane ${name}`,
          fix: `name hosts of ${controlPlaneGroup} alone`,
        })),
    ];
  },
  run: startCluster,
});

export { kubeadmInitVars } from './vars.ts';
