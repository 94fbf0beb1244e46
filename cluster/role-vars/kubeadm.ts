import type { HostSet, HostView } from '../../lib/index.ts';
import { resolveMirror } from '../artifacts/mirrors.ts';
import { findSysctl } from '../kernel-setting.ts';
import type { ClusterVars } from '../schema/index.ts';
import { externalEtcd } from '../topology.ts';
import { endpointOf } from './endpoint.ts';

export const conntrackMax = 'net.netfilter.nf_conntrack_max';

/** What the roles that run kubeadm are told of the cluster; `etcd`: the hosts of that group. */
export function buildKubeadmVars({ vars }: Pick<HostView<ClusterVars>, 'vars'>, etcd: HostSet<ClusterVars>) {
  const { cluster, versions, kubeadm } = vars;
  const external = externalEtcd(vars, etcd);
  return {
    ...endpointOf(vars),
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
    kubeProxy: kubeProxyFields(vars),
    kubeletExtraArgs: kubeadm.kubeletExtraArgs,
    ...(kubeadm.taintControlPlanes ? {} : { taints: [] }),
    ignorePreflightErrors: kubeadm.ignorePreflightErrors,
    timeout: kubeadm.timeout,
  };
}

/**
 * Where `sysctl` says how many connections the kernel tracks, kube-proxy leaves that alone: by default it sets 32768 a CPU when it
 * starts, so that the wished value is gone, and each run would find and set it again.
 */
export function kubeProxyFields(vars: ClusterVars): ClusterVars['kubeadm']['kubeProxy'] {
  const { kubeProxy } = vars.kubeadm;
  if (findSysctl(vars, conntrackMax) === undefined) return kubeProxy;
  const { conntrack } = kubeProxy;
  const own = typeof conntrack === 'object' && !Array.isArray(conntrack) ? conntrack : {};
  return { ...kubeProxy, conntrack: { maxPerCore: 0, min: 0, ...own } };
}
