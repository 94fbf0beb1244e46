import { commonFields, fieldsMissingIn } from '../../../kube/api/component-config.ts';
import { getAtPath, omitUndefined } from '../../../lib/internal.ts';
import { getKubeletSettings } from '../../core/kubelet-settings.ts';
import { resolveMirror } from '../../core/mirrors.ts';
import { type ClusterHost, isControlPlane, isNode, usesDualStack } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { effectiveKubeadm, getComponentFiles, type SecurityVars } from '../security/components.ts';
import { getShutdownSeconds } from './shutdown.ts';

type KubeletFields = ClusterVars['kubeadm']['kubelet'];

const kubeletFields = (vars: ClusterVars): KubeletFields => effectiveKubeadm(vars).kubelet;

const describeCluster = (vars: ClusterVars) => ({
  version: vars.versions.kubernetes,
  podSubnet: vars.cluster.podSubnet,
  serviceSubnet: vars.cluster.serviceSubnet,
  dnsDomain: vars.cluster.dnsDomain,
  imageRepository: resolveMirror(vars).imageRepository,
});

/** Whether swap stays as it is on this host: its kubelet is configured to start with swap. */
export const keepsSwap = (host: ClusterHost): boolean =>
  isNode(host) && getKubeletSettings(host.vars.kubeadm).get('failSwapOn') === false;

/** Returns a node as the role kubelet-serving takes it. */
export const describeServingNode = (node: ClusterHost) => ({
  name: node.name,
  address: node.address,
  ...(usesDualStack(node) && { ipv6Address: node.ipv6Address }),
  required: usesServerTlsBootstrap(node),
});

/** Returns the vars builders of the roles that configure kubelets, and the kubelet fields that all `nodes` have. */
export function kubeletRoleVars(nodes: readonly ClusterHost[]) {
  const configured: readonly KubeletFields[] = [...new Set(nodes.map(({ vars }) => kubeletFields(vars)))];
  const sharedKubelet = commonFields(configured);
  const builders = {
    swap: (host: ClusterHost) => ({
      keep: keepsSwap(host),
      usedByPods: getAtPath(host.vars.kubeadm.kubelet, ['memorySwap', 'swapBehavior']) === 'LimitedSwap',
    }),
    kubeletConfig: (host: ClusterHost) => ({
      kubelet: kubeletFields(host.vars),
      sharedKubelet,
      unsharedKubelet: isControlPlane(host) ? fieldsMissingIn(configured, kubeletFields(host.vars)) : {},
      kubeletExtraArgs: effectiveKubeadm(host.vars).kubeletExtraArgs,
      ...omitUndefined({ files: getComponentFiles(host.vars)?.kubelet, repairDrift: host.vars.kubeadm.repairDrift }),
      ...omitUndefined({ shutdownSeconds: getShutdownSeconds(host, nodes[0]) }),
      cluster: describeCluster(host.vars),
      apiPort: host.vars.cluster.apiPort,
    }),
    kubeletServing: ({ vars }: ClusterHost) => ({
      apiPort: vars.cluster.apiPort,
      nodes: nodes.map(describeServingNode),
    }),
  };
  return { sharedKubelet, builders };
}

type Configured = { readonly vars: Pick<ClusterVars, 'kubeadm'> | SecurityVars };

const getKubeadm = (vars: Configured['vars']) =>
  'versions' in vars && 'cluster' in vars ? effectiveKubeadm(vars) : vars.kubeadm;

/** Whether the vars set or require any kubelet field or flag. */
export const hasKubeletConfig = ({ vars }: Configured): boolean =>
  Object.keys({ ...getKubeadm(vars).kubelet, ...getKubeadm(vars).kubeletExtraArgs }).length > 0;

/** Whether kubelets request their serving certificates from the cluster. The flag overrides the field. */
export const usesServerTlsBootstrap = ({ vars }: Configured): boolean =>
  getKubeletSettings(getKubeadm(vars)).get('serverTLSBootstrap') === true;
