import { getNodeMask, maxNodeBits } from '../../../kube/kubeadm/node-masks.ts';
import { fields, type Problem } from '../../../lib/index.ts';
import {
  abbreviateNames,
  canonicalAddress,
  familyOf,
  formatCount,
  groupBy,
  type IpFamily,
  ipFamily,
  isDualStack,
  isReservedIn,
  networkContains,
  networksOverlap,
  parseNetwork,
  splitNetworks,
} from '../../../lib/internal.ts';
import type { ClusterCheck } from '../../core/feature.ts';
import { allocatesNodeRanges, hasNetworkPlugin } from '../../core/settings.ts';
import { type ClusterHost, getClusterVars, isNode } from '../../core/topology.ts';
import { parseInteger } from '../../core/values.ts';
import type { ClusterVars } from '../../vars.ts';
import { getEndpoint } from '../endpoint/schema.ts';

/** Ranges that cannot hold hosts, pods or Services (RFC 6890): this host, loopback, mapped, link-local and multicast. */
const reservedRanges = ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '224.0.0.0/3', '::/8', 'fe80::/10', 'ff00::/8'];

/** DNS names are case-insensitive, and may end with the dot of the root. */
const isDnsName = (text: string): boolean => fields.dnsName.safeParse(text.toLowerCase().replace(/\.$/, '')).success;

const isUnresolved = ({ address }: ClusterHost): boolean => ipFamily(address) === undefined && isDnsName(address);

/** The IPv6 address of a host counts only in a dual-stack cluster. */
const listAddresses = (host: ClusterHost): readonly string[] => [
  ...(isUnresolved(host) ? [] : [host.address]),
  ...(host.ipv6Address !== undefined && isDualStack(host.vars.cluster.podSubnet) ? [host.ipv6Address] : []),
];

const withEachAddress = (hosts: readonly ClusterHost[]) =>
  hosts.flatMap((host) => listAddresses(host).map((address) => ({ host, address })));

/** Checks that no two hosts have the same address. The inventory allows it for hosts that differ in their SSH settings. */
export const checkUniqueAddresses: ClusterCheck = (hosts) =>
  [...groupBy(withEachAddress(hosts), ({ address }) => canonicalAddress(address)).values()].flatMap(
    ([first, ...others]) =>
      others.map(({ host: { name }, address }) => ({
        path: [],
        host: name,
        message: `${name} and ${first.host.name} have the same address ${address}`,
        fix: 'give each host its own address',
      })),
  );

/** Checks that every host has a usable address of each family of the cluster. */
export const checkHostAddresses: ClusterCheck = (hosts) => [
  ...hosts.flatMap(listNeededLookups),
  ...checkMissingIpv6(hosts),
  ...checkUsableAddresses(hosts),
  ...checkSubnetsAvoidHosts(hosts),
];

const lacksIpv6 = (host: ClusterHost): boolean =>
  isDualStack(host.vars.cluster.podSubnet) && isNode(host) && host.ipv6Address === undefined;

const hasName = (host: ClusterHost): boolean => host.dnsName !== undefined || isUnresolved(host);

/** The inventory answers these problems by resolving the name, and then checks again. */
function listNeededLookups(host: ClusterHost): readonly Problem[] {
  const request = (family: IpFamily): Problem => ({
    path: [],
    host: host.name,
    message: `${host.dnsName ?? host.address} has not been resolved to an ${family} address`,
    fix: 'write the IP address of the host',
    resolve: family,
  });
  return [
    ...(isUnresolved(host) ? [request('IPv4')] : []),
    ...(lacksIpv6(host) && hasName(host) ? [request('IPv6')] : []),
  ];
}

function checkMissingIpv6(hosts: readonly ClusterHost[]): readonly Problem[] {
  const names = hosts.filter((host) => lacksIpv6(host) && !hasName(host)).map(({ name }) => name);
  if (names.length === 0) return [];
  const message = `has an IPv6 network, but these nodes have no IPv6 address: ${abbreviateNames(names)}`;
  const fix = 'set ipv6Address on each node in hosts.ts (ip6=… in an Ansible inventory)';
  return [{ path: ['cluster', 'podSubnet'], message, fix }];
}

const addressFix =
  'set the cluster-internal address (address in hosts.ts, ip=… in an Ansible inventory), or correct cluster.nodeNetwork';

function checkUsableAddresses(hosts: readonly ClusterHost[]): readonly Problem[] {
  const groups = groupBy(withEachAddress(hosts), ({ host, address }) => findAddressProblem(address, host) ?? '');
  return [...groups].flatMap(([problem, affected]): readonly Problem[] => {
    if (problem === '') return [];
    const [{ host, address }] = affected;
    const fix =
      ipFamily(host.address) === 'IPv6' ? 'set address to the IPv4 address, and ipv6Address to this one' : addressFix;
    if (affected.length === 1) return [{ path: [], message: `${address} ${problem}`, fix, host: host.name }];
    // Report one problem for all affected hosts. The usual cause is an inventory of public addresses.
    const names = abbreviateNames(affected.map((entry) => `${entry.host.name} ${entry.address}`));
    return [{ path: [], message: `${affected.length} hosts have an address that ${problem}: ${names}`, fix }];
  });
}

function findAddressProblem(address: string, host: ClusterHost): string | undefined {
  const family = ipFamily(address);
  if (address === host.address && family === 'IPv6') return 'is not an IPv4 address, which every host needs';
  if (address === host.address && family === undefined) return 'is not a valid IPv4 address or DNS name';
  // The inventory reports an invalid ipv6Address.
  return family === undefined ? undefined : findPlacementProblem(address, host.vars.cluster.nodeNetwork);
}

/** Returns why a host cannot have this address. A family that `nodeNetwork` does not list may have any usable address. */
function findPlacementProblem(address: string, nodeNetwork: string): string | undefined {
  const networks = splitNetworks(nodeNetwork).filter((network) => familyOf(network) === familyOf(address));
  if (networks.length === 0) {
    const reserved = reservedRanges.find((range) => networkContains(range, address));
    return reserved === undefined ? undefined : `is in the reserved range ${reserved}`;
  }
  const containing = networks.filter((network) => networkContains(network, address));
  if (containing.length === 0) return `is not in cluster.nodeNetwork ${networks.join(', ')}`;
  return containing.every((network) => isReservedIn(network, address))
    ? `is not a usable host address in ${containing.join(', ')}`
    : undefined;
}

/** Covers the families that `nodeNetwork` does not list. For the others, checkNetworks compares the networks. */
function checkSubnetsAvoidHosts(hosts: readonly ClusterHost[]): readonly Problem[] {
  const cluster = getClusterVars(hosts)?.cluster;
  if (cluster === undefined) return [];
  const listed = new Set(splitNetworks(cluster.nodeNetwork).map(familyOf));
  const addresses = withEachAddress(hosts).filter(({ address }) => !listed.has(familyOf(address)));
  return (['podSubnet', 'serviceSubnet'] as const).flatMap((key) =>
    splitNetworks(cluster[key]).flatMap((subnet) => {
      const inside = addresses.filter(({ address }) => networkContains(subnet, address));
      if (inside.length === 0) return [];
      const names = abbreviateNames(inside.map(({ host, address }) => `${host.name} ${address}`));
      const fix = `set cluster.${key} to a network that you do not use otherwise`;
      return [{ path: ['cluster', key], message: `${subnet} contains the address of a host: ${names}`, fix }];
    }),
  );
}

/** Returns why an address cannot be the virtual IP, or undefined if it can. */
function findVipProblem(vip: string, hosts: readonly ClusterHost[]): string | undefined {
  const cluster = getClusterVars(hosts)?.cluster;
  if (cluster === undefined) return undefined;
  const networks = splitNetworks(cluster.nodeNetwork).filter((network) => familyOf(network) === 'IPv4');
  const containing = networks.filter((network) => networkContains(network, vip));
  if (networks.length > 0 && containing.length === 0) return `is outside cluster.nodeNetwork ${networks.join(', ')}`;
  if (containing.length > 0 && containing.every((network) => isReservedIn(network, vip)))
    return 'is the network or broadcast address';
  const owner = hosts.find(({ address }) => address === vip);
  if (owner !== undefined) return `is the address of ${owner.name}`;
  if (networks.length > 0) return undefined;
  const subnet = (['podSubnet', 'serviceSubnet'] as const).find((key) =>
    splitNetworks(cluster[key]).some((network) => networkContains(network, vip)),
  );
  return subnet === undefined ? findPlacementProblem(vip, cluster.nodeNetwork) : `is in cluster.${subnet}`;
}

type NetworkKey = 'nodeNetwork' | 'podSubnet' | 'serviceSubnet';

/** Cilium's default pool, 10.0.0.0/8, contains kubeadm's default Service network. It hands out the lowest ranges first. */
const ownPoolAdvice = {
  severity: 'note',
  fix: 'make sure that your network plugin gives no pod an address of the Service network',
} as const;

/** Checks that the pod, service and node networks do not overlap and have usable sizes. */
export const checkNetworks: ClusterCheck = (hosts) => {
  const vars = getClusterVars(hosts);
  if (vars === undefined) return [];
  const { cluster } = vars;
  return [
    ...checkOverlap(cluster, 'podSubnet', 'nodeNetwork'),
    ...checkOverlap(cluster, 'serviceSubnet', 'nodeNetwork'),
    ...checkOverlap(cluster, 'podSubnet', 'serviceSubnet').map((problem) =>
      hasNetworkPlugin({ vars }) ? problem : { ...problem, ...ownPoolAdvice },
    ),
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
  const mask = parseInteger(value) ?? 0;
  if (mask < min || mask > max) {
    const message = `'${value}' is not a valid node mask size`;
    return [{ path: ['kubeadm', 'controllerManagerExtraArgs', flag], message, fix: `use ${min} to ${max}; ${hint}` }];
  }
  const prefix = parseNetwork(subnet)?.prefix ?? 16;
  const nodes = prefix > mask ? 0 : 2 ** (mask - prefix);
  if (nodes < hosts && allocatesNodeRanges(flags)) {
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
