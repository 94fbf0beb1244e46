import type { HostView } from '../../lib/index.ts';
import { findSysctl } from '../kernel-setting.ts';
import type { ClusterVars } from '../schema/index.ts';
import { isNode } from '../topology.ts';
import { getNodePortRange } from './ports.ts';

type Host = HostView<ClusterVars>;

export interface RequiredSysctl {
  readonly key: string;
  readonly value: number;
  /** Why another value is refused. */
  readonly cause: string;
}

/** What a host needs because of the cluster's configuration, whatever the operator's lists say. */
export interface Requirements {
  readonly modules: readonly string[];
  readonly sysctls: readonly RequiredSysctl[];
  readonly packages: readonly string[];
}

const nothing: Requirements = { modules: [], sysctls: [], packages: [] };

// kubernetes.io, "Container Runtimes". Tunnel and nftables modules (ipip, vxlan, nf_tables) are not listed: the kernel loads
// them when Calico or kube-proxy first uses them.
const everyNode: Requirements = {
  ...nothing,
  modules: ['overlay', 'br_netfilter', 'nf_conntrack'],
  sysctls: ['net.ipv4.ip_forward', 'net.bridge.bridge-nf-call-iptables'].map((key) => ({
    key,
    value: 1,
    cause: 'pods reach nothing unless it is 1',
  })),
};

/** The kubelet sets these when it starts; with protectKernelDefaults it exits instead (pkg/kubelet/cm, setupKernelTunables). */
export const kubeletSysctls: Readonly<Record<string, number>> = {
  'vm.overcommit_memory': 1,
  'vm.panic_on_oom': 0,
  'kernel.panic': 10,
  'kernel.panic_on_oops': 1,
  'kernel.keys.root_maxkeys': 1_000_000,
  'kernel.keys.root_maxbytes': 25_000_000,
};

function ofKubelet({ kubeadm }: ClusterVars, cluster: ClusterVars): Requirements {
  const setting: unknown =
    kubeadm.kubeletExtraArgs['protect-kernel-defaults'] ??
    kubeadm.kubelet['protectKernelDefaults'] ??
    cluster.kubeadm.kubelet['protectKernelDefaults'];
  if (setting !== true && setting !== 'true') return nothing;
  const sysctls = Object.entries(kubeletSysctls).map(([key, value]) => ({
    key,
    value,
    cause: `with protectKernelDefaults the kubelet does not start unless it is ${value}`,
  }));
  return { ...nothing, sysctls };
}

function ofKubeProxy({ kubeadm: { kubeProxy } }: ClusterVars): Requirements {
  const { mode, ipvs } = kubeProxy;
  if (mode !== 'ipvs') return nothing;
  const named = typeof ipvs === 'object' && ipvs !== null && 'scheduler' in ipvs ? ipvs['scheduler'] : undefined;
  const scheduler = typeof named === 'string' && named !== '' ? named : 'rr';
  // kube-proxy itself does not need ipvsadm; a reset deletes the virtual services with it.
  return { ...nothing, modules: ['ip_vs', `ip_vs_${scheduler}`], packages: ['ipvsadm'] };
}

/** `controlPlane`: the first control-plane node, whose vars configure kube-proxy and the API server for the whole cluster. */
export function getRequirements(host: Host, controlPlane: Host = host): Requirements {
  if (!isNode(host)) return nothing;
  const parts = [everyNode, ofKubeProxy(controlPlane.vars), ofKubelet(host.vars, controlPlane.vars)];
  return {
    modules: parts.flatMap(({ modules }) => modules),
    sysctls: parts.flatMap(({ sysctls }) => sysctls),
    packages: parts.flatMap(({ packages }) => packages),
  };
}

const reservedPortsKey = 'net.ipv4.ip_local_reserved_ports';

type PortRange = readonly [first: number, last: number];

/** `30000-32767`, `32768 60999`, `8443` */
function parsePortRange(text: string): PortRange | undefined {
  const [, low, high] = /^\s*(\d+)(?:[-\s]+(\d+))?\s*$/.exec(text) ?? [];
  return low === undefined ? undefined : [Number(low), Number(high ?? low)];
}

// The kernel's default, ip-sysctl.rst.
const defaultLocalPorts = '32768 60999';

/** The NodePort range, if outgoing connections of this node could take ports in it. */
function nodePortsToReserve(host: Host, controlPlane: Host): string | undefined {
  const range = getNodePortRange(controlPlane.vars);
  const nodePorts = parsePortRange(range);
  const local = parsePortRange(findSysctl(host.vars, 'net.ipv4.ip_local_port_range')?.value ?? defaultLocalPorts);
  if (!isNode(host) || nodePorts === undefined || local === undefined) return undefined;
  return local[0] <= nodePorts[1] && nodePorts[0] <= local[1] ? range : undefined;
}

/** The operator's modules and sysctls, in the operator's order and spelling, followed by the required ones that they lack. */
export function buildKernelConfig(host: Host, controlPlane: Host = host) {
  const { vars } = host;
  const { modules, sysctls } = getRequirements(host, controlPlane);
  const listed = new Set(vars.kernelModules.map((name) => name.replaceAll('-', '_')));
  const settings = { ...vars.sysctl };
  for (const { key, value } of sysctls) if (findSysctl(vars, key) === undefined) settings[key] = value;
  const nodePorts = nodePortsToReserve(host, controlPlane);
  if (nodePorts !== undefined) {
    const reserved = findSysctl(vars, reservedPortsKey);
    const ranges = new Set([...(reserved?.value.split(',') ?? []), nodePorts]);
    settings[reserved?.name ?? reservedPortsKey] = [...ranges].join(',');
  }
  return { modules: [...vars.kernelModules, ...modules.filter((name) => !listed.has(name))], settings };
}
