import { builtInVars } from '../../compat/redefined-vars.ts';
import { getRequiredMtu } from '../../kube/calico/network.ts';
import { componentFilesRoot } from '../../kube/kubeadm/component-files.ts';
import { omitUndefined } from '../../lib/internal.ts';
import { containerdRoot } from '../../roles/containerd/config.ts';
import { conflictingPackages as containerdConflicts } from '../../roles/containerd/vars.ts';
import { conflictingPackages as runcConflicts } from '../../roles/runc/conflicts.ts';
import { getPluginNeeds } from '../network/index.ts';
import { usesKubeProxy } from '../network/kube-proxy.ts';
import { getAuditLogSpace } from '../security/audit.ts';
import { getSecuritySetting } from '../security/schema.ts';
import { type ClusterHost, isControlPlane, isEtcdMember } from '../topology.ts';
import { getKubeletSetting, getRequirements } from './requirements.ts';

/** Returns the settings that preflight checks a new host against. `controlPlane` is the first control-plane node. */
export function buildPreflightRequirements(host: ClusterHost, controlPlane: ClusterHost = host) {
  const { vars } = host;
  const asText = (value: unknown): string | undefined => value?.toString();
  const failCgroupV1 = asText(getKubeletSetting(vars, 'fail-cgroupv1', 'failCgroupV1'));
  const resolvConf = asText(getKubeletSetting(vars, 'resolv-conf', 'resolvConf'));
  const cluster = controlPlane.vars;
  const hasCalico = cluster.network.plugin === 'calico';
  const needs = getPluginNeeds(cluster);
  return {
    containerd: vars.versions.containerd,
    containerdRoot: containerdRoot(vars.containerd),
    overlayfs: !/\bsnapshotter\s*=\s*["'](?!overlayfs)/.test(vars.containerd.extra),
    conflictingPackages: [...new Set([...containerdConflicts, ...runcConflicts])],
    calico: hasCalico ? cluster.versions.calico : undefined,
    modules: [...getRequirements(host, controlPlane).modules],
    tunnelModule: hasCalico ? cluster.calico.encapsulation : needs.tunnelModule,
    ...omitUndefined({ pluginKernel: needs.kernel, cniConfig: needs.cniConfig }),
    ...((builtInVars(cluster).coredns?.upstreams.length ?? 0) > 0 && { hasDnsUpstreams: true }),
    minimumMtu: hasCalico ? getRequiredMtu({ ...cluster.calico, podSubnet: vars.cluster.podSubnet }) : undefined,
    kubeProxyMode: usesKubeProxy(cluster) ? asText(cluster.kubeadm.kubeProxy['mode']) : 'none',
    // A new host does not have a file of `componentFiles` yet.
    resolvConf: resolvConf?.startsWith(`${componentFilesRoot}/`) === true ? '' : resolvConf,
    failCgroupV1: failCgroupV1 === undefined ? undefined : failCgroupV1 === 'true',
    etcdDataDir: isEtcdMember(host) ? vars.etcd.dataDir : undefined,
    stackedEtcd: vars.cluster.etcd !== 'external',
    ...(isControlPlane(host) && omitUndefined({ auditLog: getAuditLogSpace(getSecuritySetting(vars, 'audit')) })),
    publicPorts: vars.firewall === 'rules' ? vars.firewalld.extra : undefined,
    ignorePreflightErrors: vars.kubeadm.ignorePreflightErrors,
  };
}
