import { resolve } from 'node:path';
import { builtInVars } from '../../compat/redefined-vars.ts';
import type { HostSet } from '../../lib/index.ts';
import { omitUndefined } from '../../lib/internal.ts';
import { artifactSources } from '../artifacts/sources.ts';
import { networkPlugin } from '../network/index.ts';
import { usesKubeProxy } from '../network/kube-proxy.ts';
import { type ClusterVars, hasNetworkPlugin } from '../schema/index.ts';
import { effectiveKubeadm } from '../security/components.ts';
import { type ClusterHost, etcdClientFiles, externalEtcd, isWorker, usesExternalEtcd } from '../topology.ts';
import { usesDualStack } from './addresses.ts';
import { clusterSettingsRoleVars, requiresKubeProxy } from './cluster-settings.ts';
import { hostRoleVars } from './host.ts';
import { buildEndpointVars, buildKubeadmVars, buildKubeProxyConfig, buildModeVars } from './kubeadm.ts';
import { kubeletRoleVars } from './kubelet.ts';
import { buildHaproxyVars, buildKeepalivedVars } from './load-balancer.ts';
import { registrationTaints } from './node-metadata.ts';
import { buildOsPatchVars } from './patch.ts';
import { runtimeRoleVars } from './runtime.ts';
import { upgradeTargets } from './upgrade.ts';

/** Returns the hosts of a standard group. `workers` and `etcd` are empty if the inventory does not define them. */
export type GroupLookup = (name: 'controlPlane' | 'workers' | 'etcd') => HostSet<ClusterVars>;

/**
 * Returns one function per role that builds the role's vars for a host, as in `containerd.for(vars.containerd)`. The
 * vars combine the operator's settings with the addresses, members and sources derived from the inventory. `folder` is
 * the directory of the inventory file. The firewall keeps trusting the hosts in `leaving`.
 */
export function roleVars(group: GroupLookup, folder = '.', leaving?: HostSet<ClusterVars>) {
  const [controlPlane, etcd] = [group('controlPlane'), group('etcd')];
  const workers = group('workers').hosts;
  const nodes = [...controlPlane.hosts, ...workers.filter(isWorker)];
  const { sharedKubelet, builders: kubelet } = kubeletRoleVars(nodes);
  const kubeadm = (host: ClusterHost) => ({
    ...buildKubeadmVars(host, etcd),
    ...registrationTaints(host, workers.length > 0),
    sharedKubelet,
  });
  return {
    ...hostRoleVars(controlPlane.hosts[0], leaving?.hosts),
    ...runtimeRoleVars,
    ...clusterSettingsRoleVars(etcd),
    networkReady: ({ vars }: ClusterHost) => ({ apiPort: vars.cluster.apiPort, ...networkPlugin(vars).ready(vars) }),
    ipv6Service: ({ vars }: ClusterHost) => ({ apiPort: vars.cluster.apiPort }),
    ...kubelet,
    kubeletUpgrade: (host: ClusterHost) => ({
      ...runtimeRoleVars.kubeletUpgrade(host),
      ...buildModeVars(host.vars.cluster),
      kubelet: effectiveKubeadm(host.vars).kubelet,
    }),
    ...etcdRoleVars(kubeadm),
    kubeImages: (host: ClusterHost) => ({ ...kubeadm(host), ...host.vars.images }),
    haproxy: (host: ClusterHost) => buildHaproxyVars(host, controlPlane),
    keepalived: (host: ClusterHost) => buildKeepalivedVars(host, controlPlane),
    kubeadmInit: (host: ClusterHost) => ({ ...kubeadm(host), assumeNoCluster: host.vars.kubeadm.assumeNoCluster }),
    kubeadmJoin: kubeadm,
    controlPlaneConfig: (host: ClusterHost) => ({
      ...kubeadm(host),
      ...(builtInVars(host.vars).security?.encryption === false && { decrypts: true }),
    }),
    kubeProxyConfig: ({ vars }: ClusterHost) => ({
      kubeProxy: buildKubeProxyConfig(vars),
      ...(requiresKubeProxy(vars) && { required: true }),
      apiPort: vars.cluster.apiPort,
    }),
    kubeadmLeave: kubeadm,
    kubeadmReset: kubeadm,
    kubeconfig: ({ vars }: ClusterHost) => vars.kubeconfig,
    backup: (host: ClusterHost) => buildBackupVars(host, etcd, folder),
    backupSchedule: (host: ClusterHost) => buildBackupScheduleVars(host, etcd),
    restore: (host: ClusterHost) => buildRestoreVars(host, usesExternalEtcd(host) ? etcd : controlPlane),
    upgradePreflight: (host: ClusterHost) => ({
      ...kubeadm(host),
      ...upgradeTargets(host),
      containerd: host.vars.versions.containerd,
      deleteUnmanagedPods: runtimeRoleVars.nodeDrained(host).deleteUnmanagedPods,
    }),
    osPatch: buildOsPatchVars,
    kubeadmUpgrade: kubeadm,
    kubeCertificates: (host: ClusterHost) => ({ ...kubeadm(host), days: host.vars.certificates.days }),
    verify: (host: ClusterHost) => buildVerifyVars(host, etcd),
  };
}

function buildVerifyVars({ vars }: ClusterHost, etcd: HostSet<ClusterVars>) {
  return {
    ...vars.verify,
    ...buildEndpointVars(vars),
    version: vars.versions.kubernetes,
    network: hasNetworkPlugin({ vars }),
    ...(usesDualStack({ vars }) && { dualStack: true }),
    ...(!usesKubeProxy(vars) && { kubeProxy: false }),
    ...omitUndefined({ externalEtcd: externalEtcd(vars, etcd) }),
  };
}

/** Returns the vars builders of the etcd roles. */
const etcdRoleVars = (kubeadm: (host: ClusterHost) => ReturnType<typeof buildKubeadmVars>) => ({
  etcd: ({ vars }: ClusterHost) => ({
    ...vars.etcd,
    version: vars.versions.etcd,
    source: artifactSources('etcd', vars),
    token: vars.cluster.name,
  }),
  etcdClient: ({ vars }: ClusterHost) => ({
    source: artifactSources('etcd', vars),
    ...etcdClientFiles,
    certificateDays: vars.etcd.certificateDays,
  }),
  etcdDefrag: (host: ClusterHost) => {
    const { apiPort, etcd } = kubeadm(host);
    return { apiPort, etcd, ...buildModeVars(host.vars.cluster) };
  },
});

/** Builds the vars of role backup. A relative `backup.directory` is resolved against `folder`, the inventory directory. */
function buildBackupVars({ vars }: ClusterHost, etcd: HostSet<ClusterVars>, folder: string) {
  const { schedule: _, directory, ...settings } = vars.backup;
  return { ...settings, ...buildContentVars(vars, etcd), directory: resolve(folder, directory) };
}

const buildBackupScheduleVars = ({ vars }: ClusterHost, etcd: HostSet<ClusterVars>) => ({
  ...buildContentVars(vars, etcd),
  keep: vars.backup.keep,
  schedule: vars.backup.schedule,
});

/** Builds the vars that manual and scheduled backups share. */
function buildContentVars(vars: ClusterVars, etcd: HostSet<ClusterVars>) {
  return {
    cluster: vars.cluster.name,
    apiPort: vars.cluster.apiPort,
    versions: vars.versions,
    ...omitUndefined({ externalEtcd: externalEtcd(vars, etcd) }),
  };
}

const buildRestoreVars = ({ vars }: ClusterHost, members: HostSet<ClusterVars>) => ({
  cluster: vars.cluster.name,
  apiPort: vars.cluster.apiPort,
  members: members.hosts.map(({ name, address }) => ({ name, address })),
  external: usesExternalEtcd({ vars }),
  ...omitUndefined({ externalEtcd: externalEtcd(vars, members) }),
  dataDir: vars.etcd.dataDir,
});
