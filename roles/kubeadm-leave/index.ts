import { defineRole, type HostView } from '../../lib/index.ts';
import { kubeadmLeaveVars, leaveCluster } from './leave.ts';

/**
 * Removes hosts from the cluster: deletes their Nodes and etcd members, and resets the reachable ones. Run it on the
 * remaining control-plane nodes; the first healthy one does the work.
 */
export const kubeadmLeave = defineRole({
  name: 'kubeadm-leave',
  vars: kubeadmLeaveVars,
  refuse({ leaving, etcd, taints }, _host, inventory) {
    const isWorker = ({ groups }: Pick<HostView, 'groups'>): boolean => groups.includes('workers');
    const problems = leaving
      .filter(({ groups }) => etcd.external !== undefined && groups.includes('etcd'))
      .map(({ name }) => ({
        message: `${name} is a member of external etcd, which this role does not modify`,
        fix: 'replace the etcd member first (see node_modules/konverge/roles/etcd/README.md)',
      }));
    if (leaving.some(isWorker) && !inventory.some(isWorker) && taints?.length !== 0) {
      const fix =
        'keep a worker, or let the control-plane nodes run pods: remove their taints and kubeadm.taintControlPlanes';
      problems.push({ message: 'no worker would remain to run pods', fix });
    }
    return problems;
  },
  run: leaveCluster,
});
