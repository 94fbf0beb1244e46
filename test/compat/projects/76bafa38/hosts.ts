import { defineInventory, groupVars } from 'konverge';
import { checkCluster, clusterVars } from 'konverge/cluster';

/**
 * Your machines: each one's address in the cluster's network, and its groups. 192.0.2.x are example addresses: konverge
 * contacts no host until you replace them. If SSH reaches a host another way, add ssh: { host, port, user, jump, identity }
 */
export const inventory = defineInventory({
  vars: groupVars('group_vars', clusterVars, checkCluster),
  hosts: {
    cp1: { address: '192.0.2.11' },
    cp2: { address: '192.0.2.12' },
    cp3: { address: '192.0.2.13' },
    worker1: { address: '192.0.2.21' },
    worker2: { address: '192.0.2.22' },
  },
  groups: {
    controlPlane: ['cp1', 'cp2', 'cp3'],
    workers: ['worker1', 'worker2'],
  },
});
