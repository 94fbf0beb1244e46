import { nodeEndpointProbe } from '../../../kube/endpoint/state.ts';
import { tasks } from '../../../lib/index.ts';
import { networkOfFamily } from '../../../lib/internal.ts';
import { firewalld } from '../../../roles/firewalld/index.ts';
import { allHosts, anywhere, type Feature, unless } from '../../core/feature.ts';
import { portRange } from '../../core/rules.ts';
import { kubeProxyMode } from '../../core/settings.ts';
import { type ClusterHost, type ClusterMembers, isNode, servesBundle, usesDualStack } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { listLoadBalancerNetworks } from '../addons/entries.ts';
import { type ChangeVars, guardsOldVip, withVars } from '../endpoint/plays.ts';
import { getPluginNeeds } from '../network/schema.ts';
import { listHostPorts } from './ports.ts';

/** Whether the firewall trusts the addresses of the hosts, so that its rules change with the inventory. */
export function firewallListsHosts({ vars }: { readonly vars: Pick<ClusterVars, 'cluster' | 'firewall'> }): boolean {
  const { nodeNetwork } = vars.cluster;
  const lacks = (family: 'IPv4' | 'IPv6'): boolean => networkOfFamily(nodeNetwork, family) === undefined;
  return vars.firewall === 'rules' && (lacks('IPv4') || (usesDualStack({ vars }) && lacks('IPv6')));
}

/** Builds the vars that tell role firewalld which hosts to trust. A leaving host is a member until `remove` has run. */
function buildTrustedHosts(host: ClusterHost, leaving: readonly ClusterHost[]) {
  if (!firewallListsHosts(host)) return {};
  return {
    // Every host downloads from the bundle.
    ...(!servesBundle(host) && { trustedGroups: ['controlPlane', 'workers', 'etcd'] }),
    trustedAddresses: leaving.flatMap(({ address, ipv6Address }) => [address, ipv6Address ?? []].flat()),
  };
}

/** IPVS binds the addresses of Services on each node, so their traffic passes the input chain of the firewall. */
function buildServiceNetworks(host: ClusterHost, { vars }: ClusterHost = host): { serviceNetworks?: string[] } {
  const usesIpvs = kubeProxyMode(vars) === 'ipvs' || getPluginNeeds(vars).ipvs === true;
  const networks = usesIpvs && isNode(host) ? listLoadBalancerNetworks(vars) : [];
  return networks.length === 0 ? {} : { serviceNetworks: [...networks] };
}

/** Returns the role firewalld as steps that keep the ports of an earlier virtual IP open while it exists. */
export const firewallSteps = (vars: Pick<ChangeVars, 'firewalld'>, [first]: readonly ClusterHost[]) => [
  firewalld.for(vars.firewalld).when((host: ClusterHost) => !guardsOldVip(host)),
  tasks<ClusterVars>(
    firewalld.role,
    async (context, hostVars) => {
      const host = withVars(context.host, hostVars);
      const { vipFiles } = await context.read(nodeEndpointProbe);
      const kept = vipFiles.length > 0 && { ports: [...listHostPorts(host, first, 'virtual-ip')] };
      await context.use(firewalld({ ...vars.firewalld(host), ...kept }));
    },
    { when: guardsOldVip },
  ),
];

export const firewallRoleVars = ({ first, leaving }: ClusterMembers) => ({
  firewalld: (host: ClusterHost) => ({
    ...host.vars.firewalld,
    mode: host.vars.firewall,
    ports: [...listHostPorts(host, first)],
    nodeNetwork: host.vars.cluster.nodeNetwork,
    podSubnet: host.vars.cluster.podSubnet,
    ...buildTrustedHosts(host, leaving),
    ...buildServiceNetworks(host, first),
  }),
});

export const firewallFeature: Feature = {
  effects: {
    firewall: anywhere,
    'firewalld.extra': {
      scope: allHosts,
      unused: unless(({ firewall }) => firewall === 'rules', 'with firewall: off', 'remove it, or set firewall: rules'),
    },
  },
  rules: { 'firewalld.extra': portRange },
};
