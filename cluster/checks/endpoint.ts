import { isLoopbackName } from '../../kube/endpoint/state.ts';
import { includesTcpPort } from '../../kube/ports.ts';
import { fields, type Problem } from '../../lib/index.ts';
import { networkContains, splitNetworks } from '../../lib/internal.ts';
import { findModeConflicts, getBalancer, getEndpoint, sharesApiPort } from '../endpoint/index.ts';
import { keepalivedPriority } from '../role-vars/load-balancer.ts';
import { getNodePortRange, listHostPorts } from '../role-vars/ports.ts';
import type { ClusterVars } from '../schema/index.ts';
import { type ClusterHost, isControlPlane, listControlPlanes } from '../topology.ts';
import { at, error, type Finding, note } from './findings.ts';
import { sshPort } from './listeners.ts';
import { type ClusterCheck, getClusterVars } from './topology.ts';

const atEndpoint = (key: string, finding: Finding | false): readonly Problem[] =>
  at(['cluster', 'endpoint', key], finding);

/** Checks that the settings of the endpoint select one mode, and that it can work. */
export const checkEndpoint: ClusterCheck = (hosts) => {
  const vars = getClusterVars(hosts);
  if (vars === undefined) return [];
  const conflicts = findModeConflicts(vars.cluster);
  if (conflicts.length > 0) return conflicts.flatMap(([key, message, fix]) => atEndpoint(key, error(message, fix)));
  const { mode, host: name, hostsAddress } = getEndpoint(vars.cluster);
  const isHostName = hostsAddress !== undefined && hosts.some((host) => host.name === name);
  const sharing = 'permit-port-sharing';
  const refusesSharing = /^(?:0|f|false)$/i.test(vars.kubeadm.apiServerExtraArgs[sharing] ?? '');
  return [
    ...(mode === 'external' ? checkExternalHost(vars, hosts) : checkEndpointPort(vars, hosts)),
    ...atEndpoint('name', isHostName && error(`'${name}' is the name of a host`, 'choose a name that no host has')),
    ...at(
      ['kubeadm', 'apiServerExtraArgs', sharing],
      refusesSharing &&
        mode !== 'external' &&
        sharesApiPort(vars.cluster) &&
        error('haproxy has the same port as the API server, which could then not start', 'remove it'),
    ),
  ];
};

const wideRangeFix =
  'use a range without the ports of the cluster, such as 30000-32767; to accept that a Service can take them, add nodePorts to preflight.ignore';

/** Kubernetes can give any port of the range to a Service, whose rules then take the traffic of the program on the host. */
const reportOverlap = ({ preflight }: ClusterVars, message: string, fix: string): Finding =>
  preflight.ignore.includes('nodePorts')
    ? note(message, 'set the nodePort of every Service, so that none gets a port of the cluster')
    : error(message, fix);

/** haproxy runs on the control-plane nodes, so its port must be free there and outside the NodePort range. */
function checkEndpointPort(vars: ClusterVars, hosts: readonly ClusterHost[]): readonly Problem[] {
  const { port } = getEndpoint(vars.cluster);
  const owner = findPortOwner(port, hosts);
  if (owner === undefined) return [];
  const free = [8443, 9443, 7443].find((candidate) => findPortOwner(candidate, hosts) === undefined);
  if (owner !== 'NodePorts')
    return atEndpoint('port', error(`${port} is used by ${owner}`, `use a free port, such as ${free ?? 10443}`));
  const fix = free === undefined ? wideRangeFix : `use a port outside the range, such as ${free}`;
  return atEndpoint('port', reportOverlap(vars, `${port} is in the NodePort range ${getNodePortRange(vars)}`, fix));
}

/** Checks that every node can reach the address, and reports an endpoint that is just one of several API servers. */
function checkExternalHost({ cluster }: ClusterVars, hosts: readonly ClusterHost[]): readonly Problem[] {
  const { balancerHost = '', port } = getEndpoint(cluster);
  const useDefault = 'remove it, so that every node runs its own haproxy';
  if (isLoopbackName(balancerHost) || /^(?:127|0)\.[\d.]+$/.test(balancerHost))
    return atEndpoint('host', error(`${balancerHost} is a different machine on every node`, useDefault));
  const subnet = [cluster.podSubnet, cluster.serviceSubnet]
    .flatMap(splitNetworks)
    .find((network) => networkContains(network, balancerHost));
  if (subnet !== undefined)
    return atEndpoint(
      'host',
      error(`${balancerHost} is in the cluster's own network ${subnet}`, 'use an address outside it'),
    );
  const controlPlanes = listControlPlanes(hosts);
  const target = hosts.find(({ name, address }) => name === balancerHost || address === balancerHost);
  if (target === undefined || port !== cluster.apiPort || !isControlPlane(target)) return [];
  if (!controlPlanes.includes(target))
    return atEndpoint(
      'host',
      error(`is the API server of ${target.name}, which is leaving`, 'keep that node, or change the endpoint first'),
    );
  const message = `is the API server of ${target.name}, so nodes lose the API if that one fails`;
  return atEndpoint('host', controlPlanes.length > 1 && note(message, 'use a load balancer'));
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
export const checkNodePorts: ClusterCheck = (hosts) => listControlPlanes(hosts).slice(0, 1).flatMap(checkNodePortRange);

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
  // checkEndpoint reports this case.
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

/** Checks that keepalived priorities are unique, and that a failed health check can move the VIP to any other node. */
export const checkFailover: ClusterCheck = (hosts) => {
  const controlPlanes = listControlPlanes(hosts).filter((host) => getBalancer(host) === 'virtual-ip');
  const ranked = controlPlanes.map((host) => ({ host, priority: keepalivedPriority(host, controlPlanes) }));
  return [...checkUniquePriorities(ranked), ...checkWeights(ranked), ...checkRouterIds(controlPlanes)];
};

interface HostPriority {
  readonly host: ClusterHost;
  readonly priority: number;
}

function checkUniquePriorities(ranked: readonly HostPriority[]): readonly Problem[] {
  return ranked.flatMap(({ host, priority }, index) => {
    const duplicate = ranked.slice(0, index).find((other) => other.priority === priority);
    if (duplicate === undefined) return [];
    const message = `${host.name} and ${duplicate.host.name} both have priority ${priority}`;
    const fix = 'give each control-plane node a unique priority, or remove them all to use 100, 99, 98 …';
    return [{ path: ['keepalived', 'priority'], host: host.name, message, fix }];
  });
}

// keepalived.conf(5), vrrp_script: a negative weight applies while the check fails, a positive one while it succeeds.
function checkWeights(ranked: readonly HostPriority[]): readonly Problem[] {
  const priorities = ranked.map(({ priority }) => priority);
  const high = Math.max(...priorities);
  const low = Math.min(...priorities);
  if (ranked.length < 2) return [];
  return ranked.flatMap(({ host }) => {
    const { weight } = host.vars.keepalived;
    if (Math.abs(weight) > high - low) return [];
    const message = `${weight} is too small to move the VIP: priorities range from ${low} to ${high}`;
    const fix = `use an absolute value above ${high - low}, such as -60 with priorities 100, 99, 98`;
    return [{ path: ['keepalived', 'weight'], host: host.name, message, fix }];
  });
}

function checkRouterIds([first, ...others]: readonly ClusterHost[]): readonly Problem[] {
  const id = first?.vars.keepalived.virtualRouterId;
  return others
    .filter(({ vars }) => vars.keepalived.virtualRouterId !== id)
    .map(({ name, vars }) => ({
      path: ['keepalived', 'virtualRouterId'],
      host: name,
      message: `${vars.keepalived.virtualRouterId} differs from ${id} on ${first?.name}, so both hosts would claim the VIP`,
      fix: 'set it once, in all.yaml or control-plane.yaml',
    }));
}
