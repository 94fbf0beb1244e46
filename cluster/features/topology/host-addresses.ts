import { fields, type Problem } from '../../../lib/index.ts';
import {
  abbreviateNames,
  familyOf,
  groupBy,
  type IpFamily,
  ipFamily,
  isDualStack,
  isReservedIn,
  networkContains,
  splitNetworks,
} from '../../../lib/internal.ts';
import type { ClusterCheck } from '../../core/feature.ts';
import { type ClusterHost, getClusterVars, isNode } from '../../core/topology.ts';

/** Ranges that cannot hold hosts, pods or Services (RFC 6890): this host, loopback, mapped, link-local and multicast. */
export const reservedRanges = [
  '0.0.0.0/8',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '224.0.0.0/3',
  '::/8',
  'fe80::/10',
  'ff00::/8',
];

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
  [...groupBy(withEachAddress(hosts), ({ address }) => address).values()].flatMap(([first, ...others]) =>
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
export function findVipProblem(vip: string, hosts: readonly ClusterHost[]): string | undefined {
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
