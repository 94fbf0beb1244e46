import { pluginName } from '../../lib/compat/calico-enabled.ts';
import type { HostSet, HostView } from '../../lib/index.ts';
import type { ClusterVars } from '../schema/index.ts';
import { externalEtcd, usesExternalEtcd } from '../topology.ts';
import { backupOf, backupScheduleOf, restoreOf } from './backup.ts';
import { endpointOf } from './endpoint.ts';
import { etcdSettings } from './etcd.ts';
import { hostSettings } from './host.ts';
import { buildKubeadmVars, kubeProxyFields } from './kubeadm.ts';
import { kubeletSettings } from './kubelet.ts';
import { haproxyOf, keepalivedOf } from './load-balancer.ts';
import { networkReadyOf } from './network-ready.ts';
import { runtimeSettings } from './runtime.ts';

type Host = HostView<ClusterVars>;

/** The groups that every inventory of a cluster has; `etcd` is empty where there is none. */
export type GroupLookup = (name: 'controlPlane' | 'workers' | 'etcd') => HostSet<ClusterVars>;

/**
 * What each role is told, host by host: `containerd.for(to.containerd)`. Everything an operator has said is in it, and what
 * follows from the inventory: addresses, members, sources. `folder`: where the inventory lies.
 */
export function roleVars(group: GroupLookup, folder = '.') {
  const [controlPlane, etcd] = [group('controlPlane'), group('etcd')];
  const kubeadm = (host: Host) => buildKubeadmVars(host, etcd);
  return {
    ...hostSettings(controlPlane.hosts[0]),
    ...runtimeSettings,
    networkReady: networkReadyOf,
    ...kubeletSettings([...controlPlane.hosts, ...group('workers').hosts]),
    ...etcdSettings(kubeadm),
    kubeImages: (host: Host) => ({ ...kubeadm(host), ...host.vars.images }),
    haproxy: (host: Host) => haproxyOf(host, controlPlane),
    keepalived: (host: Host) => keepalivedOf(host, controlPlane),
    kubeadmInit: (host: Host) => ({ ...kubeadm(host), assumeNoCluster: host.vars.kubeadm.assumeNoCluster }),
    kubeadmJoin: kubeadm,
    controlPlaneConfig: kubeadm,
    kubeProxyConfig: ({ vars }: Host) => ({ kubeProxy: kubeProxyFields(vars), apiPort: vars.cluster.apiPort }),
    kubeadmLeave: kubeadm,
    kubeadmReset: kubeadm,
    kubeconfig: ({ vars }: Host) => vars.kubeconfig,
    backup: (host: Host) => backupOf(host, etcd, folder),
    backupSchedule: (host: Host) => backupScheduleOf(host, etcd),
    restore: (host: Host) => restoreOf(host, usesExternalEtcd(host) ? etcd : controlPlane),
    upgradePreflight: (host: Host) => ({
      ...kubeadm(host),
      containerd: host.vars.versions.containerd,
      evenAlone: host.vars.drain.evenAlone,
    }),
    kubeadmUpgrade: kubeadm,
    kubeCertificates: (host: Host) => ({ ...kubeadm(host), ...host.vars.certificates }),
    verify: (host: Host) => verifyOf(host, etcd),
  };
}

function verifyOf({ vars }: Host, etcd: HostSet<ClusterVars>) {
  const external = externalEtcd(vars, etcd);
  return {
    ...vars.verify,
    ...endpointOf(vars),
    version: vars.versions.kubernetes,
    network: pluginName(vars) !== 'none',
    ...(external === undefined ? {} : { externalEtcd: external }),
  };
}
