import { kubeletSysctls } from '../../../kube/host/kubelet-sysctls.ts';
import { getAtPath } from '../../../lib/internal.ts';
import { getKubeletSettings } from '../../core/kubelet-settings.ts';
import { findSysctl, kubeProxyMode } from '../../core/settings.ts';
import { type ClusterHost, isNode, usesDualStack } from '../../core/topology.ts';
import { parsePortRange } from '../../core/values.ts';
import type { ClusterVars } from '../../vars.ts';
import { getNodePortRange } from '../firewall/ports.ts';
import { getPluginNeeds } from '../network/schema.ts';
import { effectiveKubeadm } from '../security/components.ts';
import { listedKernelModules } from './schema.ts';

export interface RequiredSysctl {
  readonly key: string;
  readonly value: number;
  /** The message for a conflicting value. */
  readonly cause: string;
}

/** The kernel modules, sysctls and packages that the cluster's configuration requires on a host. */
export interface Requirements {
  readonly modules: readonly string[];
  readonly sysctls: readonly RequiredSysctl[];
  readonly packages: readonly string[];
}

const noRequirements: Requirements = { modules: [], sysctls: [], packages: [] };

// kubernetes.io, "Container Runtimes". Tunnel modules (ipip, vxlan) are not listed: the kernel loads them when the network
// plugin first uses them.
const everyNode: Requirements = {
  ...noRequirements,
  modules: ['overlay', 'br_netfilter', 'nf_conntrack'],
  sysctls: ['net.ipv4.ip_forward', 'net.bridge.bridge-nf-call-iptables'].map((key) => ({
    key,
    value: 1,
    cause: 'must be 1 for pod networking',
  })),
};

// kubernetes.io, "Dual-stack support with kubeadm". kubeadm's preflight reads the key for `default`.
const dualStackNode: Requirements = {
  ...noRequirements,
  sysctls: [
    'net.ipv6.conf.all.forwarding',
    'net.ipv6.conf.default.forwarding',
    'net.bridge.bridge-nf-call-ip6tables',
  ].map((key) => ({
    key,
    value: 1,
    cause: 'must be 1 for IPv6 pod networking',
  })),
};

function getKubeletRequirements(vars: ClusterVars, cluster: ClusterVars): Requirements {
  const field = 'protectKernelDefaults';
  const setting = getKubeletSettings(effectiveKubeadm(vars)).get(field) ?? effectiveKubeadm(cluster).kubelet[field];
  if (setting !== true) return noRequirements;
  const sysctls = Object.entries(kubeletSysctls).map(([key, value]) => ({
    key,
    value,
    cause: `must be ${value}, or the kubelet does not start with protectKernelDefaults`,
  }));
  return { ...noRequirements, sysctls };
}

function getPluginRequirements(vars: ClusterVars): Requirements {
  const { modules = [], packages = [] } = getPluginNeeds(vars);
  return { ...noRequirements, modules, packages };
}

function getKubeProxyRequirements(vars: ClusterVars): Requirements {
  const { kubeProxy } = vars.kubeadm;
  // kube-proxy brings its own nft; a reset deletes its tables with the host's.
  if (kubeProxyMode(vars) === 'nftables') return { ...noRequirements, modules: ['nf_tables'], packages: ['nftables'] };
  if (kubeProxyMode(vars) !== 'ipvs') return noRequirements;
  const configured = getAtPath(kubeProxy, ['ipvs', 'scheduler']);
  const scheduler = typeof configured === 'string' && configured !== '' ? configured : 'rr';
  // kube-proxy itself does not need ipvsadm; a reset deletes the virtual services with it.
  return { ...noRequirements, modules: ['ip_vs', `ip_vs_${scheduler}`], packages: ['ipvsadm'] };
}

/** Returns the requirements of a host. The vars of `controlPlane`, the first control-plane node, configure kube-proxy on all nodes. */
export function getRequirements(host: ClusterHost, controlPlane: ClusterHost = host): Requirements {
  if (!isNode(host)) return noRequirements;
  const parts = [
    everyNode,
    usesDualStack(host) ? dualStackNode : noRequirements,
    getKubeProxyRequirements(controlPlane.vars),
    getPluginRequirements(controlPlane.vars),
    getKubeletRequirements(host.vars, controlPlane.vars),
  ];
  return {
    modules: parts.flatMap(({ modules }) => modules),
    sysctls: parts.flatMap(({ sysctls }) => sysctls),
    packages: parts.flatMap(({ packages }) => packages),
  };
}

/** Returns the values that a node requires, by key. */
export const getRequiredSysctls = (host: ClusterHost, controlPlane?: ClusterHost): Record<string, number> =>
  Object.fromEntries(getRequirements(host, controlPlane).sysctls.map(({ key, value }) => [key, value]));

const reservedPortsKey = 'net.ipv4.ip_local_reserved_ports';

// The kernel's default, ip-sysctl.rst.
const defaultLocalPorts = '32768 60999';

/** Returns the NodePort range if it overlaps the ephemeral ports of the node. */
function nodePortsToReserve(host: ClusterHost, controlPlane: ClusterHost): string | undefined {
  const range = getNodePortRange(controlPlane.vars);
  const nodePorts = parsePortRange(range);
  const localPorts = findSysctl(host.vars, 'net.ipv4.ip_local_port_range')?.value ?? defaultLocalPorts;
  const local = parsePortRange(localPorts.trim().split(/\s+/).join('-'));
  if (!isNode(host) || nodePorts === undefined || local === undefined) return undefined;
  return local[0] <= nodePorts[1] && nodePorts[0] <= local[1] ? range : undefined;
}

/** Returns the configured modules and sysctls in their original order and spelling, followed by the missing required ones. */
export function buildKernelConfig(host: ClusterHost, controlPlane: ClusterHost = host) {
  const { vars } = host;
  const { modules, sysctls } = getRequirements(host, controlPlane);
  const own = listedKernelModules(vars);
  const listed = new Set(own.map((name) => name.replaceAll('-', '_')));
  const settings = { ...vars.sysctl };
  for (const { key, value } of sysctls) if (findSysctl(vars, key) === undefined) settings[key] = value;
  const nodePorts = nodePortsToReserve(host, controlPlane);
  if (nodePorts !== undefined) {
    const reserved = findSysctl(vars, reservedPortsKey);
    const ranges = new Set([...(reserved?.value.split(',') ?? []), nodePorts]);
    settings[reserved?.name ?? reservedPortsKey] = [...ranges].join(',');
  }
  return { modules: [...own, ...modules.filter((name) => !listed.has(name))], settings };
}
