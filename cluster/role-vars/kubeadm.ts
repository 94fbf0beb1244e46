import type { ClusterSettings } from '../../kube/kubeadm/settings.ts';
import type { HostSet, HostView } from '../../lib/index.ts';
import { omitUndefined } from '../../lib/internal.ts';
import { kubeProxyFields } from '../addons/requirements.ts';
import { resolveMirror } from '../artifacts/mirrors.ts';
import { getApiServerFlags, getEndpoint, getIgnoredKubeadmChecks } from '../endpoint/index.ts';
import type { ClusterVars } from '../schema/index.ts';
import { effectiveKubeadm, getComponentFiles } from '../security/components.ts';
import { externalEtcd } from '../topology.ts';
import { buildOptionalKubeadmVars, getRenewalFlags } from './cluster-settings.ts';
import { findSysctl } from './requirements.ts';

export const conntrackMax = 'net.netfilter.nf_conntrack_max';

/** Builds the vars that all kubeadm roles share. `etcd` is the inventory group of that name. */
export function buildKubeadmVars({ vars }: Pick<HostView<ClusterVars>, 'vars'>, etcd: HostSet<ClusterVars>) {
  const { cluster, versions } = vars;
  const kubeadm = effectiveKubeadm(vars);
  const external = externalEtcd(vars, etcd);
  return {
    ...buildEndpointVars(vars),
    version: versions.kubernetes,
    podSubnet: cluster.podSubnet,
    serviceSubnet: cluster.serviceSubnet,
    dnsDomain: cluster.dnsDomain,
    clusterName: cluster.name,
    imageRepository: resolveMirror(vars).imageRepository,
    certSANs: [...listBalancerSans(cluster), ...cluster.certSANs],
    apiServer: {
      extraArgs: { ...getApiServerFlags(cluster), ...getRenewalFlags(vars), ...kubeadm.apiServerExtraArgs },
      extraVolumes: kubeadm.apiServerExtraVolumes,
    },
    controllerManager: {
      extraArgs: kubeadm.controllerManagerExtraArgs,
      extraVolumes: kubeadm.controllerManagerExtraVolumes,
    },
    scheduler: { extraArgs: kubeadm.schedulerExtraArgs, extraVolumes: kubeadm.schedulerExtraVolumes },
    etcd: {
      dataDir: vars.etcd.dataDir,
      ...(external === undefined ? { extraArgs: kubeadm.etcdExtraArgs, image: kubeadm.etcdImage } : { external }),
    },
    ...omitUndefined({ files: getComponentFiles(vars) }),
    dns: kubeadm.coreDnsImage,
    kubelet: kubeadm.kubelet,
    kubeProxy: buildKubeProxyConfig(vars),
    kubeletExtraArgs: kubeadm.kubeletExtraArgs,
    ignorePreflightErrors: [...new Set([...kubeadm.ignorePreflightErrors, ...getIgnoredKubeadmChecks(cluster)])],
    timeout: kubeadm.timeout,
    ...buildOptionalKubeadmVars(vars),
  };
}

/**
 * Builds the kube-proxy configuration. If `sysctl` sets nf_conntrack_max, kube-proxy must not manage it: it would set
 * 32768 per CPU at startup, and every run would change the value back.
 */
export function buildKubeProxyConfig(vars: ClusterVars): ClusterVars['kubeadm']['kubeProxy'] {
  const kubeProxy = kubeProxyFields(vars);
  if (findSysctl(vars, conntrackMax) === undefined) return kubeProxy;
  const { conntrack } = kubeProxy;
  const configured = typeof conntrack === 'object' && !Array.isArray(conntrack) ? conntrack : {};
  return { ...kubeProxy, conntrack: { maxPerCore: 0, min: 0, ...configured } };
}

/** Builds the vars that locate the API: the shared endpoint, and the port of each node's own API server. */
export function buildEndpointVars({ cluster }: Pick<ClusterVars, 'cluster'>) {
  const { host, port, vip = '' } = getEndpoint(cluster);
  return { endpoint: host, endpointPort: port, ...buildModeVars(cluster), vip, apiPort: cluster.apiPort };
}

/** Builds the var that tells a role how to take an API server out of service. Roles assume a virtual IP without it. */
export function buildModeVars(cluster: ClusterVars['cluster']): Pick<ClusterSettings, 'endpointMode'> {
  const { mode } = getEndpoint(cluster);
  return mode === 'virtual-ip' ? {} : { endpointMode: mode };
}

/** The roles add the endpoint's name and the VIP to the certificate, but not the address of an external load balancer. */
function listBalancerSans(cluster: ClusterVars['cluster']): readonly string[] {
  const { mode, hostsAddress } = getEndpoint(cluster);
  return mode === 'external' && hostsAddress !== undefined ? [hostsAddress] : [];
}
