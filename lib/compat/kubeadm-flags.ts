import type { ClusterVars } from '../../cluster/schema/index.ts';
import { addressAt, parseCidr } from '../core/cidr.ts';
import { atLeast } from '../kubernetes/internal.ts';

function ownValues({ cluster, etcd }: ClusterVars): Readonly<Record<string, string | undefined>> {
  const services = parseCidr(cluster.serviceSubnet);
  const dns = services === undefined ? undefined : addressAt(services, 10);
  return {
    'apiServerExtraArgs.secure-port': String(cluster.apiPort),
    'apiServerExtraArgs.service-cluster-ip-range': cluster.serviceSubnet,
    'controllerManagerExtraArgs.cluster-cidr': cluster.podSubnet,
    'controllerManagerExtraArgs.service-cluster-ip-range': cluster.serviceSubnet,
    'controllerManagerExtraArgs.cluster-name': cluster.name,
    'etcdExtraArgs.data-dir': etcd.dataDir,
    'kubeletExtraArgs.cluster-dns': dns,
    'kubeletExtraArgs.cluster-domain': cluster.dnsDomain,
    'kubelet.clusterDNS': dns,
    'kubelet.clusterDomain': cluster.dnsDomain,
    'kubeProxy.clusterCIDR': cluster.podSubnet,
  };
}

/**
 * The note for a flag that konverge manages, if this value does no harm; undefined = it stays refused.
 * @param name - the path below `kubeadm`, such as `kubelet.clusterDNS`
 */
export function toleratedFlag(name: string, value: unknown, vars: ClusterVars): string | undefined {
  if (String(value) === ownValues(vars)[name]) return 'konverge already sets this value';
  switch (name) {
    case 'controllerManagerExtraArgs.cluster-name':
      return 'overrides cluster.name in the controller manager only';
    case 'controllerManagerExtraArgs.node-cidr-mask-size-ipv4':
      return 'is ignored when konverge checks that cluster.podSubnet is large enough for all nodes';
    case 'kubeletExtraArgs.pod-infra-container-image':
      // The kubelet of 1.35 does not start with this flag.
      return atLeast(vars.versions.kubernetes, '1.35')
        ? undefined
        : 'does not change the image that containerd uses, and must be removed before Kubernetes 1.35';
    case 'kubeProxy.metricsBindAddress':
    case 'kubeProxy.healthzBindAddress':
      return /^[\d.]+$/.test(String(value)) ? 'names no port, so kube-proxy uses its default' : undefined;
    default:
      return undefined;
  }
}
