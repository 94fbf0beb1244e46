import { isIPv4 } from 'node:net';
import { isLoopbackName } from '../../../kube/endpoint/state.ts';
import type { EndpointMode } from '../../../kube/kubeadm/settings.ts';
import type { HostSet, Problem } from '../../../lib/index.ts';
import { formatCount, networkContains, omitUndefined, splitNetworks } from '../../../lib/internal.ts';
import { defaultPriority } from '../../../roles/keepalived/internal.ts';
import {
  anywhere,
  type ClusterCheck,
  type Condition,
  checkEach,
  differs,
  type Effect,
  type Feature,
  nodes,
  onEachHost,
  perControlPlane,
  type Scope,
  unless,
} from '../../core/feature.ts';
import { at, error, note } from '../../core/problems.ts';
import { between, each, matching } from '../../core/rules.ts';
import { takeOverVars } from '../../core/settings.ts';
import {
  type ClusterHost,
  type ClusterMembers,
  getClusterVars,
  isControlPlane,
  isWorker,
  listControlPlanes,
  usesDualStack,
} from '../../core/topology.ts';
import { parseBoolean } from '../../core/values.ts';
import type { ClusterVars } from '../../vars.ts';
import { getBalancer, sharesApiPort, usesVip } from './modes.ts';
import { type Cluster, getEndpoint, nodeLocalAddress } from './schema.ts';

/** Builds the vars of role haproxy, with every API server as a backend. */
export function buildHaproxyVars({ vars }: ClusterHost, { hosts }: HostSet<ClusterVars>) {
  const { cluster, haproxy } = vars;
  const { nodeLocalInterval: _, ...settings } = haproxy;
  const { port, vip } = getEndpoint(cluster);
  return {
    ...settings,
    ...takeOverVars(vars),
    port,
    ...omitUndefined({ address: sharesApiPort(cluster) ? vip : undefined }),
    backends: hosts.map(({ name, address }) => ({ name, address, port: cluster.apiPort })),
  };
}

/** Every node checks every API server with a TLS handshake, so the default interval grows with the cluster. */
const checksPerSecond = 100;
const longestInterval = 5;

/** Marking an API server down closes the watches of every node, which a short stall of etcd must not cause. */
const toleratedSeconds = 10;

/** Builds the vars of role local-haproxy for a cluster of `nodeCount` nodes. */
export function buildLocalHaproxyVars(host: ClusterHost, controlPlanes: HostSet<ClusterVars>, nodeCount: number) {
  const { nodeLocalInterval, fall } = host.vars.haproxy;
  const interval = nodeLocalInterval ?? Math.min(longestInterval, Math.ceil(nodeCount / checksPerSecond));
  return {
    ...buildHaproxyVars(host, controlPlanes),
    address: nodeLocalAddress,
    ...(host.vars.cluster.endpoint.localhost === true &&
      isWorker(host) && { localhostPort: host.vars.cluster.apiPort }),
    interval,
    fall: Math.max(fall, Math.ceil(toleratedSeconds / interval)),
  };
}

/** Builds the vars of role keepalived, with every control-plane node as a VRRP member. */
export function buildKeepalivedVars({ vars }: ClusterHost, { hosts }: HostSet<ClusterVars>) {
  const { priority: _, ...settings } = vars.keepalived;
  return {
    ...settings,
    ...takeOverVars(vars),
    vip: getEndpoint(vars.cluster).vip ?? '',
    members: hosts.map((host) => ({
      name: host.name,
      address: host.address,
      priority: keepalivedPriority(host, hosts),
    })),
    livenessUrl: `http://127.0.0.1:${vars.haproxy.livenessPort}/alive`,
  };
}

/** Returns the keepalived priority of a node. The default is 100, 99, 98 … in inventory order. */
export function keepalivedPriority(host: ClusterHost, controlPlanes: readonly { readonly name: string }[]): number {
  const index = controlPlanes.findIndex(({ name }) => name === host.name);
  return host.vars.keepalived.priority ?? defaultPriority(Math.max(0, index));
}

const haproxyHosts: Scope = {
  name: 'hosts that run haproxy',
  place: 'all.yaml',
  includes: (host) => getBalancer(host) !== undefined,
};

export const endpointRoleVars = ({ controlPlanes }: ClusterMembers) => ({
  hostname: ({ vars }: ClusterHost) => {
    const { host: name, hostsAddress: vip } = getEndpoint(vars.cluster);
    return { ...(vip !== undefined && { endpoint: { name, vip } }), ...(usesDualStack({ vars }) && { ipv6: true }) };
  },
  haproxy: (host: ClusterHost) => buildHaproxyVars(host, controlPlanes),
  keepalived: (host: ClusterHost) => buildKeepalivedVars(host, controlPlanes),
});

const withEndpoint = (modes: readonly EndpointMode[], situation: string): Condition =>
  unless(({ cluster }) => modes.includes(getEndpoint(cluster).mode), situation, 'remove it');
const withVip: Effect = { ...perControlPlane, unused: withEndpoint(['virtual-ip'], 'without cluster.endpoint.vip') };

export const atEndpoint = (key: string, problem: Problem | false): readonly Problem[] =>
  at(['cluster', 'endpoint', key], problem);

/** Checks that the settings of the endpoint select one mode, and that it can work. */
const checkEndpoint: ClusterCheck = (hosts) => {
  const vars = getClusterVars(hosts);
  if (vars === undefined) return [];
  const conflicts = findModeConflicts(vars.cluster);
  if (conflicts.length > 0) return conflicts;
  const { mode, host: name, hostsAddress } = getEndpoint(vars.cluster);
  const isHostName = hostsAddress !== undefined && hosts.some((host) => host.name === name);
  return [
    ...(mode === 'external' ? checkExternalHost(vars, hosts) : []),
    ...atEndpoint('name', isHostName && error(`'${name}' is the name of a host`, 'choose a name that no host has')),
    ...(mode !== 'external' && sharesApiPort(vars.cluster) ? checkEach(listControlPlanes(hosts), checkSharing) : []),
  ];
};

function checkSharing({ kubeadm }: ClusterVars): readonly Problem[] {
  const flag = 'permit-port-sharing';
  const problem = error('haproxy has the same port as the API server, which could then not start', 'remove it');
  return at(
    ['kubeadm', 'apiServerExtraArgs', flag],
    parseBoolean(kubeadm.apiServerExtraArgs[flag]) === false && problem,
  );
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

/** Checks that keepalived priorities are unique, and that a failed health check can move the VIP to any other node. */
const checkFailover: ClusterCheck = (hosts) => {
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

/** Returns the settings that contradict each other. */
export function findModeConflicts({ endpoint: { vip, host = '', name = host } }: Cluster): readonly Problem[] {
  if (host === '') return [];
  if (vip !== '') {
    const fix = 'keep vip if keepalived should hold the address, or host if you have a load balancer';
    return atEndpoint('host', error('cannot be set together with vip', fix));
  }
  if (name === host || isIPv4(host)) return [];
  const fix = `set host to the address of the load balancer; or remove name; or make ${name} an alias of ${host} in DNS and set host: ${name}`;
  return atEndpoint('name', error(`/etc/hosts cannot map ${name} to the name ${host}`, fix));
}

const checkEndpointName = ({ cluster }: ClusterVars): readonly Problem[] =>
  at(
    ['cluster', 'endpoint', 'name'],
    cluster.endpoint.name === 'localhost' && error('is the name of the loopback address', 'choose another name'),
  );

/** Estimated API connections per host: the kubelet, kube-proxy, the network plugin and pods. */
const connectionsPerHost = 20;

/** Notes settings that are probably unintended. It assumes that all `hostCount` hosts connect through one haproxy. */
function checkVipSettings({ haproxy, keepalived }: ClusterVars, hostCount: number): readonly Problem[] {
  const { idleTimeout, maxConnections } = haproxy;
  const connections = Math.max(1000, hostCount * connectionsPerHost);
  const [backendDelay, vipDelay] = [haproxy.interval * haproxy.fall, keepalived.interval * keepalived.fall];
  return [
    ...at(
      ['haproxy', 'idleTimeout'],
      idleTimeout < 600 &&
        note(
          `kubectl exec, logs and watches are disconnected after ${idleTimeout} s of inactivity`,
          'remove it to use the default of 3 hours',
        ),
    ),
    ...at(
      ['haproxy', 'maxConnections'],
      maxConnections < connections &&
        note(
          `${maxConnections} connections are too few for ${formatCount(hostCount, 'host')}`,
          `set it to ${connections} or more`,
        ),
    ),
    ...at(
      ['haproxy', 'interval'],
      backendDelay > 60 &&
        note(
          `a failed API server keeps receiving requests for ${backendDelay} s`,
          'remove interval and fall to use the defaults of 5 s and 2 failures',
        ),
    ),
    ...at(
      ['keepalived', 'interval'],
      vipDelay > 60 &&
        note(
          `the API is unreachable for ${vipDelay} s when haproxy fails on the VIP holder`,
          'remove interval and fall to use the defaults of 3 s and 3 failures',
        ),
    ),
  ];
}

const checkVipHosts: ClusterCheck = (hosts) =>
  checkEach(hosts.filter(usesVip), (vars) => checkVipSettings(vars, hosts.length));

export const endpointFeature: Feature = {
  effects: {
    // checkFailover compares virtualRouterId, weight and priority.
    keepalived: withVip,
    'keepalived.authPass': { ...withVip, ifDifferent: differs('both would claim the VIP', error) },
    'keepalived.unicast': { ...withVip, ifDifferent: differs('both can claim the VIP') },
    haproxy: {
      scope: haproxyHosts,
      unused: withEndpoint(['virtual-ip', 'node-local'], 'with an external load balancer'),
    },
    'cluster.endpoint.localhost': {
      ...anywhere,
      unused: withEndpoint(['node-local'], 'with cluster.endpoint.vip or host'),
    },
    'haproxy.interval': withVip,
    'haproxy.nodeLocalInterval': {
      scope: nodes,
      unused: withEndpoint(['node-local'], 'with cluster.endpoint.vip or host'),
    },
  },
  rules: {
    // dev_valid_name in the kernel, without the characters that keepalived.conf interprets.
    'keepalived.interface': matching(
      /^[^\s/:"!#${}]{1,15}$/,
      'the name of an interface',
      'write a name that `ip link` lists',
    ),
    // haproxy keeps timeouts as milliseconds in 31 bits.
    ...each('haproxy.connectTimeout haproxy.idleTimeout haproxy.interval', between(1, 2_147_483)),
    'haproxy.maxConnections': (value) =>
      Number(value) > 500_000
        ? note('haproxy needs two open files per connection, and most hosts allow 1048576', 'use 500000 or fewer')
        : undefined,
  },
  checks: [checkEndpoint, checkFailover, checkVipHosts],
  generalChecks: [onEachHost(checkEndpointName)],
};
