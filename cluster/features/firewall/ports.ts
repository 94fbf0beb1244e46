import { definePort, type Port, requiredPorts } from '../../../kube/ports.ts';
import type { HostView } from '../../../lib/index.ts';
import { findNodePortRange, usesKubeProxy } from '../../core/settings.ts';
import { bundlePort, isEtcdMember, isNode, servesBundle } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { addonPorts } from '../addons/entries.ts';
import { getBalancer, listBalancerPorts } from '../endpoint/modes.ts';
import { networkPlugin } from '../network/schema.ts';

const defaultNodePorts = '30000-32767';

/** Returns the NodePort range of the API server, such as `30000-32767`. */
export const getNodePortRange = ({ kubeadm }: Pick<ClusterVars, 'kubeadm'>): string =>
  findNodePortRange(kubeadm.apiServerExtraArgs) ?? defaultNodePorts;

/**
 * Lists the ports that the cluster uses on a host. Preflight, the firewall and the endpoint check all read this list.
 * The vars of `controlPlane`, the first control-plane node, select the NodePorts and the network plugin of all nodes.
 */
export function listHostPorts(
  host: HostView<ClusterVars>,
  controlPlane = host,
  balancer = getBalancer(host),
): readonly Port[] {
  const { groups, vars } = host;
  const cluster = requiredPorts({
    controlPlane: groups.includes('controlPlane'),
    node: isNode(host),
    etcd: isEtcdMember({ groups, vars }),
    apiPort: vars.cluster.apiPort,
    balancer: undefined,
    endpoint: listBalancerPorts(host, balancer),
    nodePorts: getNodePortRange(controlPlane.vars),
    network: networkPlugin(controlPlane.vars).ports(controlPlane.vars),
  });
  return [
    ...cluster.filter(({ owner }) => owner !== 'kube-proxy' || usesKubeProxy(controlPlane.vars)),
    ...(isNode(host) ? addonPorts(controlPlane.vars) : []),
    ...(vars.chrony.allow.length === 0 ? [] : [definePort('123/udp', 'chronyd', 'anyone')]),
    ...(servesBundle(host) ? [definePort(`${bundlePort(host)}/tcp`, 'nginx', 'hosts')] : []),
  ];
}
