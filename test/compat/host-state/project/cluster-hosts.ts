import { defineInventory, groupVars } from 'konverge';
import { checkCluster, clusterVars } from 'konverge/cluster';

// A cluster refuses a loopback address. The host is local, so nothing connects to this one.
export const inventory = defineInventory({
  vars: groupVars('/srv/group_vars', clusterVars, checkCluster),
  hosts: { here: { address: '192.0.2.50', local: true } },
  groups: { controlPlane: ['here'], workers: [] },
});
