import { defineInventory, groupVars } from 'konverge';
import { checkCluster, clusterVars } from 'konverge/cluster';

/**
 * The machines and what they are. `address` is the one inside the cluster's network; how a host is reached, where that
 * differs, goes to `ssh: { host, port, user, jump, identity }`, what is true of one host alone to `vars`.
 * 192.0.2.x is nobody's: until these are addresses of yours, nothing is contacted.
 */
export const inventory = defineInventory({
  vars: groupVars('group_vars', clusterVars, checkCluster),
  hosts: {
    'k8s-mn01': { address: '192.0.2.11' },
    'k8s-mn02': { address: '192.0.2.22' },
    'k8s-mn03': { address: '192.0.2.33' },
    'k8s-wn01': { address: '192.0.2.100' },
    'k8s-wn02': { address: '192.0.2.200' },
  },
  groups: {
    controlPlane: ['k8s-mn01', 'k8s-mn02', 'k8s-mn03'],
    workers: ['k8s-wn01', 'k8s-wn02'],
    // With cluster.etcd: external, the 1, 3 or 5 hosts that etcd runs on: machines of their own, or some of those above.
    // etcd: ['k8s-etcd01', 'k8s-etcd02', 'k8s-etcd03'],
  },
});
