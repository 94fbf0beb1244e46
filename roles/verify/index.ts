import { defineRole } from '../../lib/index.ts';
import { verifyVars } from './vars.ts';
import { verifyCluster } from './verify-cluster.ts';

/**
 * Verifies that the cluster matches the inventory: Nodes are Ready with the expected version and address, kube-system
 * pods are Ready and stable, etcd is healthy, one node holds the VIP, every host reaches the API, and pod traffic,
 * Services and DNS work on every node. It changes nothing.
 */
export const verify = defineRole({ name: 'verify', vars: verifyVars, run: verifyCluster });
