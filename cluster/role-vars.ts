import type { HostSet } from '../lib/index.ts';
import { type ClusterHost, type ClusterMembers, type GroupLookup, listNodes } from './core/topology.ts';
import { backupRoleVars } from './features/backup.ts';
import { certificatesRoleVars } from './features/certificates/index.ts';
import { dnsRoleVars } from './features/dns.ts';
import { bundleRoleVars } from './features/downloads.ts';
import { endpointRoleVars } from './features/endpoint/index.ts';
import { etcdRoleVars } from './features/etcd.ts';
import { firewallRoleVars } from './features/firewall/index.ts';
import { buildVerifyVars } from './features/health/index.ts';
import { hostRoleVars } from './features/host/index.ts';
import { kubeadmRoleVars } from './features/kubeadm/index.ts';
import { networkRoleVars } from './features/network/index.ts';
import { preflightRoleVars } from './features/preflight.ts';
import { runtimeRoleVars } from './features/runtime.ts';
import { staticPodsRoleVars } from './features/static-pods/index.ts';
import { upgradeRoleVars } from './features/upgrade/index.ts';
import type { ClusterVars } from './vars.ts';

/**
 * Returns one function per role that builds the role's vars for a host, as in `containerd.for(vars.containerd)`. The
 * vars combine the operator's settings with the addresses, members and sources derived from the inventory. `folder` is
 * the directory of the inventory file. The firewall keeps trusting the hosts in `leaving`.
 */
export function roleVars(group: GroupLookup, folder = '.', leaving?: HostSet<ClusterVars>) {
  const controlPlanes = group('controlPlane');
  const cluster: ClusterMembers = {
    controlPlanes,
    first: controlPlanes.hosts[0],
    nodes: listNodes(group),
    hasWorkers: group('workers').hosts.length > 0,
    etcd: group('etcd'),
    leaving: leaving?.hosts ?? [],
  };
  const kubeadm = kubeadmRoleVars(cluster);
  return {
    ...preflightRoleVars(cluster),
    ...hostRoleVars(cluster),
    ...firewallRoleVars(cluster),
    ...bundleRoleVars,
    ...runtimeRoleVars,
    ...endpointRoleVars(cluster),
    ...kubeadm,
    ...etcdRoleVars(kubeadm.kubeadmJoin),
    ...staticPodsRoleVars(cluster),
    ...networkRoleVars,
    ...dnsRoleVars,
    ...certificatesRoleVars(cluster, kubeadm.kubeadmJoin),
    ...backupRoleVars(cluster, folder),
    ...upgradeRoleVars(kubeadm.kubeadmJoin, group('workers').hosts),
    verify: (host: ClusterHost) => buildVerifyVars(host, cluster.etcd),
  };
}
