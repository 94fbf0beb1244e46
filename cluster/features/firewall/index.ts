import { nodeEndpointProbe } from '../../../kube/endpoint/state.ts';
import { includesTcpPort } from '../../../kube/ports.ts';
import { fields, type Problem, tasks } from '../../../lib/index.ts';
import { networkContains, networkOfFamily } from '../../../lib/internal.ts';
import { firewalld } from '../../../roles/firewalld/index.ts';
import { allHosts, anywhere, type ClusterCheck, type Feature } from '../../core/feature.ts';
import { getKubeletSettings } from '../../core/kubelet-settings.ts';
import { at, error, note, type Path } from '../../core/problems.ts';
import { portRange } from '../../core/rules.ts';
import { kubeProxyMode } from '../../core/settings.ts';
import {
  bundlePort,
  type ClusterHost,
  type ClusterMembers,
  getClusterVars,
  isControlPlane,
  isNode,
  listControlPlanes,
  servesBundle,
  usesDualStack,
} from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { listLoadBalancerNetworks } from '../addons/address-pools.ts';
import { atEndpoint, findModeConflicts } from '../endpoint/index.ts';
import { getBalancer } from '../endpoint/modes.ts';
import { type ChangeVars, guardsOldVip, withVars } from '../endpoint/plays.ts';
import { getEndpoint } from '../endpoint/schema.ts';
import { getPluginNeeds } from '../network/schema.ts';
import { getNodePortRange, listHostPorts } from './ports.ts';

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
  // Accepting all traffic to an address of the host would expose its own ports.
  const own = [host.address, host.ipv6Address ?? '', getEndpoint(vars.cluster).vip ?? ''];
  const networks = (usesIpvs && isNode(host) ? listLoadBalancerNetworks(vars) : []).filter(
    (network) => !own.some((address) => networkContains(network, address)),
  );
  return networks.length === 0 ? {} : { serviceNetworks: networks };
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
    // The check of the vars has already noted ports that the mode ignores.
    extra: host.vars.firewall === 'rules' ? host.vars.firewalld.extra : [],
    mode: host.vars.firewall ?? ('unmanaged' as const),
    ports: [...listHostPorts(host, first)],
    nodeNetwork: host.vars.cluster.nodeNetwork,
    podSubnet: host.vars.cluster.podSubnet,
    ...buildTrustedHosts(host, leaving),
    ...buildServiceNetworks(host, first),
  }),
});

/** sshd runs on every host but is not in the cluster's port table. */
const sshPort = 22;

/** A port that a var chooses, with the owner that it has in the port table. */
type Listener = readonly [path: Path, port: number, owner: string];

function listListeners(host: ClusterHost): readonly Listener[] {
  const { cluster, haproxy } = host.vars;
  const listeners: Listener[] = [];
  if (isControlPlane(host)) listeners.push([['cluster', 'apiPort'], cluster.apiPort, 'kube-apiserver']);
  if (getBalancer(host) !== undefined) listeners.push([['haproxy', 'livenessPort'], haproxy.livenessPort, 'haproxy']);
  if (servesBundle(host)) listeners.push([['mirror'], bundlePort(host), 'nginx']);
  const kubelet = getKubeletSettings(host.vars.kubeadm);
  const readOnlyPort = Number(kubelet.get('readOnlyPort'));
  if (isNode(host) && readOnlyPort > 0) listeners.push([kubelet.pathOf('readOnlyPort'), readOnlyPort, '']);
  return listeners;
}

/** Checks that each port that the vars choose is free. checkEndpointPort covers the endpoint, and checkNodePorts the NodePorts. */
const checkListeners: ClusterCheck = (hosts) => {
  const [controlPlane] = listControlPlanes(hosts);
  return hosts.flatMap((host) =>
    listListeners(host).flatMap(([path, port, self]): readonly Problem[] => {
      const isFrontend = getBalancer(host) !== undefined && port === getEndpoint(host.vars.cluster).port;
      if (isFrontend && (self === 'haproxy' || self === 'kube-apiserver')) return [];
      const owners = listHostPorts(host, controlPlane)
        .filter((entry) => includesTcpPort(entry, port))
        .map(({ owner }) => owner ?? 'the network plugin');
      const other = port === sshPort ? 'sshd' : owners.find((owner) => owner !== self && owner !== 'NodePorts');
      const problems = at(path, other !== undefined && error(`port ${port} is used by ${other}`, 'use a free port'));
      return problems.map((problem) => ({ ...problem, host: host.name }));
    }),
  );
};

const wideRangeFix =
  'use a range without the ports of the cluster, such as 30000-32767; to accept that a Service can take them, add nodePorts to preflight.ignore';

/** Kubernetes can give any port of the range to a Service, whose rules then take the traffic of the program on the host. */
const reportOverlap = ({ preflight }: ClusterVars, message: string, fix: string): Problem =>
  preflight.ignore.includes('nodePorts')
    ? note(message, 'set the nodePort of every Service, so that none gets a port of the cluster')
    : error(message, fix);

/** haproxy runs on the control-plane nodes, so its port must be free there and outside the NodePort range. */
function checkEndpointPort(hosts: readonly ClusterHost[]): readonly Problem[] {
  const vars = getClusterVars(hosts);
  if (vars === undefined || findModeConflicts(vars.cluster).length > 0) return [];
  const { mode, port } = getEndpoint(vars.cluster);
  if (mode === 'external') return [];
  const owner = findPortOwner(port, hosts);
  if (owner === undefined) return [];
  const free = [8443, 9443, 7443].find((candidate) => findPortOwner(candidate, hosts) === undefined);
  if (owner !== 'NodePorts')
    return atEndpoint('port', error(`${port} is used by ${owner}`, `use a free port, such as ${free ?? 10443}`));
  const fix = free === undefined ? wideRangeFix : `use a port outside the range, such as ${free}`;
  return atEndpoint('port', reportOverlap(vars, `${port} is in the NodePort range ${getNodePortRange(vars)}`, fix));
}

/** Returns what uses a port on a control-plane node, apart from haproxy's API frontend and the API server, which can share one. */
function findPortOwner(port: number, hosts: readonly ClusterHost[]): string | undefined {
  if (port === sshPort) return 'sshd';
  const [controlPlane] = listControlPlanes(hosts);
  const owners = (controlPlane === undefined ? [] : listHostPorts(controlPlane))
    .filter((entry) => includesTcpPort(entry, port) && entry.owner !== 'kube-apiserver')
    .map(({ owner }) => owner ?? 'the network plugin');
  // The frontend accounts for one haproxy entry. A second entry is the liveness port.
  return owners.find((owner) => owner !== 'haproxy') ?? owners[1];
}

/** Checks that the NodePort range contains no port of the cluster. A control-plane node has the most such ports. */
const checkNodePorts: ClusterCheck = (hosts) => listControlPlanes(hosts).slice(0, 1).flatMap(checkNodePortRange);

function checkNodePortRange(host: ClusterHost): readonly Problem[] {
  const path = ['kubeadm', 'apiServerExtraArgs', 'service-node-port-range'];
  const range = getNodePortRange(host.vars);
  const [low, high] = parsePortLimits(range);
  if (!/^\d+-\d+$/.test(range) || low > high || ![low, high].every((port) => fields.port.safeParse(port).success)) {
    const fix = "give the first and last port, such as '30000-32767'";
    return [{ path, message: `'${range}' is not a valid port range`, fix }];
  }
  const overlaps = (what: string): boolean => {
    const [first, last] = parsePortLimits(what);
    return first <= high && last >= low;
  };
  // checkEndpointPort reports this case.
  if (getBalancer(host) !== undefined && overlaps(`${getEndpoint(host.vars.cluster).port}`)) return [];
  const ports = [...listHostPorts(host), { what: `${sshPort}/tcp`, owner: 'sshd' }];
  const others = ports.filter(({ owner, what }) => owner !== 'NodePorts' && overlaps(what));
  if (others.length === 0) return [];
  const names = others.map(({ what, owner }) => `${what} (${owner ?? 'the network plugin'})`);
  const message = `${range} contains ${[...new Set(names)].join(', ')}`;
  return at(path, reportOverlap(host.vars, message, wideRangeFix));
}

/** Parses `30000-32767/tcp` or `8443`. An entry without a port number gives NaN, which overlaps no range. */
function parsePortLimits(what: string): readonly [number, number] {
  const [, low, high] = /^(\d+)(?:-(\d+))?/.exec(what) ?? [];
  return [Number(low), Number(high ?? low)];
}

export const firewallFeature: Feature = {
  effects: {
    firewall: anywhere,
    firewalld: {
      scope: allHosts,
      unused: ({ firewall }) =>
        // An unset var can become `rules`.
        (firewall ?? 'rules') === 'rules'
          ? undefined
          : note(`has no effect with firewall: ${firewall}`, 'remove it, or set firewall: rules'),
    },
  },
  rules: { 'firewalld.extra': portRange },
  checks: [checkEndpointPort, checkNodePorts],
  generalChecks: [checkListeners],
};
