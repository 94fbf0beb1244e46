import { defineRole } from '../../lib/index.ts';
import { leaveCluster } from './leave-cluster.ts';
import { kubeadmLeaveVars } from './vars.ts';

/**
 * Afterwards these hosts are no part of the cluster: no Node, no member of etcd, and those that can be reached are as before
 * Kubernetes. Meant for the control planes that stay; the first healthy one acts.
 */
export const kubeadmLeave = defineRole({
  name: 'kubeadm-leave',
  vars: kubeadmLeaveVars,
  refuse({ leaving, etcd, taints }, _host, inventory) {
    const outside = leaving.filter(({ groups }) => etcd.external !== undefined && groups.includes('etcd'));
    const schedulable = inventory.some(({ groups }) => groups.includes('workers')) || taints?.length === 0;
    return [
      ...outside.map(({ name }) => ({
        message: `${name} is a member of the external etcd, which is not taken apart here`,
        fix: 'replace it there first (node_modules/konverge/roles/etcd/README.md)',
      })),
      ...(schedulable || !leaving.some(({ groups }) => groups.includes('workers'))
        ? []
        : [
            {
              message: 'no worker would stay, and pods would have nowhere to go',
              fix: 'to give up the cluster: npx konverge reset',
            },
          ]),
    ];
  },
  run: leaveCluster,
});

export { kubeadmLeaveVars } from './vars.ts';
