import { getNodeMask, maxNodeBits } from '../../../kube/kubeadm/node-masks.ts';
import type { Problem } from '../../../lib/index.ts';
import {
  familyOf,
  formatCount,
  type IpFamily,
  isDualStack,
  networksOverlap,
  parseNetwork,
  splitNetworks,
} from '../../../lib/internal.ts';
import type { ClusterCheck } from '../../core/feature.ts';
import { getClusterVars, isNode } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { getEndpoint } from '../endpoint/schema.ts';
import { findVipProblem, reservedRanges } from './host-addresses.ts';

type NetworkKey = 'nodeNetwork' | 'podSubnet' | 'serviceSubnet';

/** Checks that the pod, service and node networks do not overlap and have usable sizes. */
export const checkNetworks: ClusterCheck = (hosts) => {
  const vars = getClusterVars(hosts);
  if (vars === undefined) return [];
  const { cluster } = vars;
  return [
    ...checkOverlap(cluster, 'podSubnet', 'nodeNetwork'),
    ...checkOverlap(cluster, 'serviceSubnet', 'nodeNetwork'),
    ...checkOverlap(cluster, 'podSubnet', 'serviceSubnet'),
    ...(['nodeNetwork', 'podSubnet', 'serviceSubnet'] as const).flatMap((key) => checkReservedRanges(cluster, key)),
    ...checkSameFamilies(cluster),
    ...splitNetworks(cluster.podSubnet).flatMap((subnet) =>
      checkPodSubnetSize(subnet, vars, hosts.filter(isNode).length),
    ),
    ...splitNetworks(cluster.serviceSubnet).flatMap(checkServiceSubnetSize),
  ];
};

/** Checks that the VIP is an unused host address in nodeNetwork. */
export const checkVip: ClusterCheck = (hosts) => {
  const cluster = getClusterVars(hosts)?.cluster;
  const vip = cluster && getEndpoint(cluster).vip;
  const problem = vip === undefined ? undefined : findVipProblem(vip, hosts);
  if (cluster === undefined || problem === undefined) return [];
  const fix = `use a free address in ${splitNetworks(cluster.nodeNetwork).join(' or ') || 'the network of the control-plane nodes'}`;
  return [{ path: ['cluster', 'endpoint', 'vip'], message: `${vip} ${problem}`, fix }];
};

function checkOverlap(cluster: ClusterVars['cluster'], key: NetworkKey, otherKey: NetworkKey): readonly Problem[] {
  return splitNetworks(cluster[key]).flatMap((subnet) => {
    const others = splitNetworks(cluster[otherKey]).filter((other) => networksOverlap(subnet, other));
    if (others.length === 0) return [];
    const message = `${subnet} overlaps with ${otherKey} ${others.join(', ')}`;
    return [{ path: ['cluster', key], message, fix: 'choose networks that do not overlap' }];
  });
}

const privateRanges = { IPv4: '10.0.0.0/8, 172.16.0.0/12 or 192.168.0.0/16', IPv6: 'fd00::/8' } as const;

function checkReservedRanges(cluster: ClusterVars['cluster'], key: NetworkKey): readonly Problem[] {
  return splitNetworks(cluster[key]).flatMap((subnet) => {
    const hit = reservedRanges.find((range) => networksOverlap(subnet, range));
    if (hit === undefined) return [];
    const fix = `use a private network in ${privateRanges[familyOf(subnet)]}`;
    return [{ path: ['cluster', key], message: `${subnet} overlaps with the reserved range ${hit}`, fix }];
  });
}

/** kubeadm does not check that pods and Services have the same families. */
function checkSameFamilies({ podSubnet, serviceSubnet }: ClusterVars['cluster']): readonly Problem[] {
  if (isDualStack(podSubnet) === isDualStack(serviceSubnet)) return [];
  const [key, other, example] = isDualStack(podSubnet)
    ? ['serviceSubnet', 'podSubnet', `${serviceSubnet}, fd00:10:96::/112`]
    : ['podSubnet', 'serviceSubnet', `${podSubnet}, fd00:10:244::/56`];
  const message = `has no IPv6 network, but ${other} has one`;
  return [{ path: ['cluster', key], message, fix: `add one for dual stack, such as [${example}]` }];
}

const nodeMasks: Readonly<Record<IpFamily, { readonly min: number; readonly max: number; readonly hint: string }>> = {
  IPv4: { min: 8, max: 30, hint: '24 gives each node 256 addresses' },
  IPv6: { min: 16, max: 126, hint: 'by default it is derived from cluster.podSubnet' },
};

/** kube-controller-manager allocates a range of the pod subnet to each node. */
function checkPodSubnetSize(subnet: string, { cluster, kubeadm }: ClusterVars, hosts: number): readonly Problem[] {
  const path = ['cluster', 'podSubnet'];
  const flags = kubeadm.controllerManagerExtraArgs;
  const { flag, value } = getNodeMask(cluster.podSubnet, flags, familyOf(subnet));
  const { min, max, hint } = nodeMasks[familyOf(subnet)];
  const mask = /^\d{1,3}$/.test(value) ? Number(value) : 0;
  if (mask < min || mask > max) {
    const message = `'${value}' is not a valid node mask size`;
    return [{ path: ['kubeadm', 'controllerManagerExtraArgs', flag], message, fix: `use ${min} to ${max}; ${hint}` }];
  }
  const prefix = parseNetwork(subnet)?.prefix ?? 16;
  const nodes = prefix > mask ? 0 : 2 ** (mask - prefix);
  if (nodes < hosts && flags['allocate-node-cidrs'] !== 'false') {
    const message = `${subnet} has room for ${formatCount(nodes, 'node')} with a /${mask} each, but there are ${hosts}`;
    return [{ path, message, fix: `use a /${mask - Math.ceil(Math.log2(hosts))} or larger` }];
  }
  const largest = mask - maxNodeBits;
  if (prefix >= largest) return [];
  return [{ path, message: `${subnet} is larger than kubeadm allows`, fix: `use a /${largest} or smaller` }];
}

/** kube-apiserver rejects more than 20 host bits, and cluster DNS needs the tenth address. */
function checkServiceSubnetSize(subnet: string): readonly Problem[] {
  const hostBits = parseNetwork(subnet)?.hostBits ?? 16;
  if (hostBits >= 4 && hostBits <= 20) return [];
  const message = `${subnet} is too ${hostBits > 20 ? 'large' : 'small'} for services`;
  const fix = `use a mask from ${familyOf(subnet) === 'IPv4' ? '/12 to /28' : '/108 to /124'}`;
  return [{ path: ['cluster', 'serviceSubnet'], message, fix }];
}
