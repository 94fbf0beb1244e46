// Checks the settings of the network plugin against the subnets and IP families of the nodes.

import { minimumIpv6Mtu } from '../../kube/calico/network.ts';
import type { Problem } from '../../lib/index.ts';
import {
  abbreviateNames,
  familyOf,
  ipFamily,
  networkContains,
  parseNetwork,
  splitNetworks,
} from '../../lib/internal.ts';
import { usesDualStack } from '../role-vars/addresses.ts';
import { findSysctl } from '../role-vars/requirements.ts';
import type { ClusterVars } from '../schema/index.ts';
import { pluginName } from '../schema/plugin-name.ts';
import { type ClusterHost, isNode } from '../topology.ts';
import { checkEach } from './check-each.ts';
import { checkCilium } from './cilium.ts';
import { at, error, note } from './findings.ts';
import { type ClusterCheck, getClusterVars } from './topology.ts';

export const checkPodNetwork: ClusterCheck = (hosts) => {
  const nodes = hosts.filter(isNode);
  const vars = getClusterVars(nodes);
  if (vars === undefined) return [];
  return [
    ...(usesDualStack({ vars }) ? checkEach(nodes, checkIpv6Enabled) : []),
    ...(pluginName(vars) === 'calico' ? [...checkCalicoMtu(vars), ...checkCalicoMode(vars, nodes)] : []),
    ...(pluginName(vars) === 'calico' ? checkAutodetection(vars, nodes) : []),
    ...(pluginName(vars) === 'cilium' ? checkCilium(vars, nodes.length, listUsedNetworks(vars, nodes)) : []),
    ...(pluginName(vars) === 'flannel' ? checkFlannelBackend(vars, nodes) : []),
  ];
};

/** The interfaces of pods inherit `default`. */
const checkIpv6Enabled = (vars: ClusterVars): readonly Problem[] =>
  ['all', 'default'].flatMap((scope) => {
    const { name = '', value = '0' } = findSysctl(vars, `net.ipv6.conf.${scope}.disable_ipv6`) ?? {};
    return at(['sysctl', name], value !== '0' && error('disables IPv6, which a dual-stack cluster needs', 'remove it'));
  });

function checkCalicoMtu(vars: ClusterVars): readonly Problem[] {
  const { mtu = minimumIpv6Mtu } = vars.calico;
  const isTooSmall = usesDualStack({ vars }) && mtu < minimumIpv6Mtu;
  return at(['calico', 'mtu'], isTooSmall && error(`${mtu} is too small for IPv6`, `use ${minimumIpv6Mtu} or more`));
}

/** Lists the IPv4 networks of `cluster.nodeNetwork` that contain a node. */
function listUsedNetworks({ cluster }: ClusterVars, nodes: readonly ClusterHost[]): readonly string[] {
  const networks = splitNetworks(cluster.nodeNetwork).filter((network) => familyOf(network) === 'IPv4');
  return [
    ...new Set(nodes.flatMap(({ address }) => networks.find((network) => networkContains(network, address)) ?? [])),
  ];
}

/** Only a note, because the listed networks may be parts of one subnet, and `extraArgs` may select another interface. */
function checkFlannelBackend(vars: ClusterVars, nodes: readonly ClusterHost[]): readonly Problem[] {
  if (vars.network.flannel?.backend !== 'host-gw') return [];
  const used = listUsedNetworks(vars, nodes);
  const message = `host-gw needs all nodes in one subnet, but they are in ${used.join(' and ')}`;
  return at(['network', 'flannel', 'backend'], used.length > 1 && note(message, 'use vxlan or wireguard'));
}

/** Only a note, because the routers may be BGP peers of the nodes. */
function checkCalicoMode(vars: ClusterVars, nodes: readonly ClusterHost[]): readonly Problem[] {
  if (vars.calico.mode !== 'Never') return [];
  const used = listUsedNetworks(vars, nodes);
  const message = `is Never, so the routers between ${used.join(' and ')} must know the routes to the pods`;
  return at(
    ['calico', 'mode'],
    used.length > 1 && note(message, 'use CrossSubnet, or make the routers BGP peers of the nodes'),
  );
}

/** Only a note, because a node may have a second address in one of the networks. */
function checkAutodetection({ calico }: ClusterVars, nodes: readonly ClusterHost[]): readonly Problem[] {
  const networks = /^cidr=(.*)/.exec(calico.autodetection)?.[1]?.split(/\s*,\s*/);
  // checkValues reports an invalid network.
  if (networks === undefined || networks.some((network) => parseNetwork(network) === undefined)) return [];
  const outside = nodes.filter(
    ({ address }) => ipFamily(address) !== undefined && !networks.some((network) => networkContains(network, address)),
  );
  const message = `does not contain the address of ${abbreviateNames(outside.map(({ name }) => name))}; calico-node starts only on a node with an address in it`;
  return at(
    ['calico', 'autodetection'],
    outside.length > 0 && note(message, 'list every network of the nodes, or remove it to use their InternalIP'),
  );
}
