import type { HostSet, HostView } from '../../lib/index.ts';
import { resolveMirror } from '../artifacts/mirrors.ts';
import type { ClusterVars } from '../schema/index.ts';
import { externalEtcd, getEndpointHost } from '../topology.ts';
import { findSysctl } from './requirements.ts';

export const conntrackMax = 'net.netfilter.nf_conntrack_max';

/** Builds the vars that all kubeadm roles share. `etcd` is the inventory group of that name. */
export function buildKubeadmVars({ vars }: Pick<HostView<ClusterVars>, 'vars'>, etcd: HostSet<ClusterVars>) {
  const { cluster, versions, kubeadm } = vars;
  const external = externalEtcd(vars, etcd);
  return {
    ...buildEndpointVars(vars),
    version: versions.kubernetes,
    podSubnet: cluster.podSubnet,
    serviceSubnet: cluster.serviceSubnet,
    dnsDomain: cluster.dnsDomain,
    clusterName: cluster.name,
    imageRepository: resolveMirror(vars).imageRepository,
    certSANs: cluster.certSANs,
    apiServer: { extraArgs: kubeadm.apiServerExtraArgs, extraVolumes: kubeadm.apiServerExtraVolumes },
    controllerManager: {
      extraArgs: kubeadm.controllerManagerExtraArgs,
      extraVolumes: kubeadm.controllerManagerExtraVolumes,
    },
    scheduler: { extraArgs: kubeadm.schedulerExtraArgs, extraVolumes: kubeadm.schedulerExtraVolumes },
    etcd: {
      dataDir: vars.etcd.dataDir,
      ...(external === undefined ? { extraArgs: kubeadm.etcdExtraArgs, image: kubeadm.etcdImage } : { external }),
    },
    dns: kubeadm.coreDnsImage,
    kubelet: kubeadm.kubelet,
    kubeProxy: buildKubeProxyConfig(vars),
    kubeletExtraArgs: kubeadm.kubeletExtraArgs,
    ...(kubeadm.taintControlPlanes ? {} : { taints: [] }),
    ignorePreflightErrors: kubeadm.ignorePreflightErrors,
    timeout: kubeadm.timeout,
  };
}

/**
 * Builds the kube-proxy configuration. If `sysctl` sets nf_conntrack_max, kube-proxy must not manage it: it would set
 * 32768 per CPU at startup, and every run would change the value back.
 */
export function buildKubeProxyConfig(vars: ClusterVars): ClusterVars['kubeadm']['kubeProxy'] {
  const { kubeProxy } = vars.kubeadm;
  if (findSysctl(vars, conntrackMax) === undefined) return kubeProxy;
  const { conntrack } = kubeProxy;
  const configured = typeof conntrack === 'object' && !Array.isArray(conntrack) ? conntrack : {};
  return { ...kubeProxy, conntrack: { maxPerCore: 0, min: 0, ...configured } };
}

/** Builds the vars that locate the API: the shared endpoint, and the port of each node's own API server. */
export function buildEndpointVars({ cluster }: Pick<ClusterVars, 'cluster'>) {
  const { vip, port } = cluster.endpoint;
  return { endpoint: getEndpointHost(cluster), endpointPort: port, vip, apiPort: cluster.apiPort };
}
