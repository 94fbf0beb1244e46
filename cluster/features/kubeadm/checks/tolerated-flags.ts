import { isAtLeast, networkOfFamily, nthAddress } from '../../../../lib/internal.ts';
import { isSameValue, parseAddress, parseBoolean, runsController } from '../../../core/values.ts';
import type { ClusterVars } from '../../../vars.ts';

function getManagedValues({ cluster, etcd }: ClusterVars): Readonly<Record<string, string | undefined>> {
  const dns = nthAddress(networkOfFamily(cluster.serviceSubnet, 'IPv4') ?? '', 10);
  return {
    'apiServerExtraArgs.secure-port': String(cluster.apiPort),
    'apiServerExtraArgs.service-cluster-ip-range': cluster.serviceSubnet,
    'controllerManagerExtraArgs.cluster-cidr': cluster.podSubnet,
    'controllerManagerExtraArgs.service-cluster-ip-range': cluster.serviceSubnet,
    'controllerManagerExtraArgs.cluster-name': cluster.name,
    'etcdExtraArgs.data-dir': etcd.dataDir,
    'kubeletExtraArgs.root-dir': '/var/lib/kubelet',
    'kubeletExtraArgs.cluster-dns': dns,
    'kubeletExtraArgs.cluster-domain': cluster.dnsDomain,
    'kubelet.clusterDNS': dns,
    'kubelet.clusterDomain': cluster.dnsDomain,
    'kubeProxy.clusterCIDR': cluster.podSubnet,
  };
}

/** Whether konverge sets a flag to this value itself. `name` is its path below `kubeadm`. */
export function isManagedValue(name: string, value: unknown, vars: ClusterVars): boolean {
  const managed = getManagedValues(vars)[name];
  return managed !== undefined && isSameValue(String(value), managed);
}

/**
 * Returns the note for a harmless value of a flag that konverge manages, or undefined if the value is refused.
 * @param name - the path below `kubeadm`, such as `kubelet.clusterDNS`
 */
export function toleratedFlag(
  name: string,
  value: unknown,
  vars: ClusterVars,
  controlPlanes: readonly { readonly address: string }[],
): string | undefined {
  const text = String(value);
  const onlyControlPlane = controlPlanes.length === 1 ? controlPlanes[0] : undefined;
  const singleNodeNote = 'must be removed before a second control-plane node is added';
  if (isManagedValue(name, value, vars)) return 'konverge already sets this value';
  switch (name) {
    case 'apiServerExtraArgs.bind-address':
      if (isSameValue(text, '::')) return 'listens on all addresses, as the default does';
      // kubeadm applies the same flags to every control-plane node.
      return onlyControlPlane !== undefined && isSameValue(text, onlyControlPlane.address) ? singleNodeNote : undefined;
    case 'controllerManagerExtraArgs.leader-elect':
    case 'schedulerExtraArgs.leader-elect':
      return parseBoolean(text) === false && onlyControlPlane !== undefined ? singleNodeNote : undefined;
    case 'controllerManagerExtraArgs.controllers':
      // bootstrapsigner signs cluster-info for token discovery; tokencleaner only deletes expired tokens.
      return runsController(text, 'bootstrapsigner')
        ? 'expired bootstrap tokens are deleted only if the token cleaner is in the list'
        : undefined;
    case 'etcdExtraArgs.initial-cluster-token':
      return 'only has an effect when etcd is first created';
    case 'kubeletExtraArgs.root-dir':
      // kubeadm's files and the kubelet's certificates stay in /var/lib/kubelet.
      return text.startsWith('/')
        ? `reset does not unmount or empty ${text}, and preflight does not check its free space`
        : undefined;
    case 'controllerManagerExtraArgs.cluster-name':
      return 'overrides cluster.name in the controller manager only';
    case 'controllerManagerExtraArgs.node-cidr-mask-size-ipv4':
      return 'is ignored when konverge checks that cluster.podSubnet is large enough for all nodes';
    case 'kubeletExtraArgs.pod-infra-container-image':
      // The kubelet of 1.35 does not start with this flag.
      return isAtLeast(vars.versions.kubernetes, '1.35')
        ? undefined
        : 'does not change the image that containerd uses, and must be removed before Kubernetes 1.35';
    case 'kubeletExtraArgs.cluster-dns':
    case 'kubelet.clusterDNS':
      return text.startsWith('169.254.') || text.split(',').every((address) => parseAddress(address) !== undefined)
        ? "pods cannot resolve Services when they ask a name server other than the cluster's"
        : undefined;
    case 'kubeProxy.metricsBindAddress':
    case 'kubeProxy.healthzBindAddress':
      return parseAddress(text) === undefined ? undefined : 'has no port, so kube-proxy uses its default port';
    default:
      return undefined;
  }
}
