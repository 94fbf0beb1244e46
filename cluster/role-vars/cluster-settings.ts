import { builtInVars } from '../../compat/redefined-vars.ts';
import type { HostSet } from '../../lib/index.ts';
import { omitUndefined } from '../../lib/internal.ts';
import { getEndpoint, shutdownDelayFlags } from '../endpoint/index.ts';
import { getPluginNeeds, networkPlugin } from '../network/index.ts';
import { usesKubeProxy } from '../network/kube-proxy.ts';
import type { ClusterVars } from '../schema/index.ts';
import { type ClusterHost, externalEtcd } from '../topology.ts';

/** Returns the vars builders of the roles for CoreDNS, the removal of kube-proxy and the renewal timer. */
export const clusterSettingsRoleVars = (etcd: HostSet<ClusterVars>) => ({
  coredns: ({ vars }: ClusterHost) => ({ ...builtInVars(vars).coredns, apiPort: vars.cluster.apiPort }),
  kubeProxyRemoval: ({ vars }: ClusterHost) => ({ apiPort: vars.cluster.apiPort, ...networkPlugin(vars).ready(vars) }),
  certificateSchedule: ({ vars }: ClusterHost) => ({
    schedule: vars.certificates.schedule,
    days: vars.certificates.days,
    users: vars.kubeconfig.users,
    externalEtcd: externalEtcd(vars, etcd),
    apiPort: vars.cluster.apiPort,
  }),
});

/** The fields of the kubeadm roles' vars that most clusters leave unset. */
export const buildOptionalKubeadmVars = (vars: ClusterVars) =>
  omitUndefined({
    skipKubeProxy: usesKubeProxy(vars) ? undefined : true,
    certificateValidityDays: vars.certificates.validityDays,
    caValidityDays: vars.certificates.caValidityDays,
  });

/** Whether a missing kube-proxy is installed even if konverge did not remove it. Other plugins may have replaced it unannounced. */
export const requiresKubeProxy = (vars: ClusterVars): boolean =>
  vars.network.kubeProxy ?? (networkPlugin(vars).name !== 'calico' && getPluginNeeds(vars).kubeProxy !== undefined);

/** The timer cannot drain the haproxy of another node, which needs some seconds to notice a stopped API server. */
export const getRenewalFlags = ({ certificates, cluster }: ClusterVars): Readonly<Record<string, string>> =>
  certificates.schedule !== undefined && getEndpoint(cluster).mode === 'virtual-ip' ? shutdownDelayFlags : {};
