import { formatEndpoint } from '../../kube/kubeadm/settings.ts';
import { omitUndefined } from '../../lib/internal.ts';
import { bundledArchives, bundleFolder, bundlePort, servesBundle } from '../artifacts/bundle-host.ts';
import { resolveMirror } from '../artifacts/mirrors.ts';
import { artifactSources, checksumKey, listArtifacts } from '../artifacts/sources.ts';
import { getEndpoint } from '../endpoint/index.ts';
import { getPluginNeeds } from '../network/index.ts';
import { kubeProxyMode } from '../network/kube-proxy.ts';
import { listLoadBalancerNetworks } from '../network/load-balancer-networks.ts';
import { type ClusterHost, isNode, isWorker } from '../topology.ts';
import { buildTrustedHosts, usesDualStack } from './addresses.ts';
import { buildEndpointVars } from './kubeadm.ts';
import { keepsSwap } from './kubelet.ts';
import { listHostPorts } from './ports.ts';
import { buildPreflightRequirements } from './preflight.ts';
import { buildProxyVars, getTrustedCAs } from './proxy.ts';
import { buildKernelConfig, getRequirements } from './requirements.ts';

/** Lists the artifacts that a host needs but that have no checksum for `arch`. Workers do not need the etcd binaries. */
function listUnavailableArtifacts(host: ClusterHost, arch: 'amd64' | 'arm64'): string[] {
  return listArtifacts(host.vars)
    .filter((name) => (name === 'etcd' ? !isWorker(host) : isNode(host)))
    .filter((name) => artifactSources(name, host.vars)[arch] === undefined)
    .map((name) => checksumKey(name, host.vars));
}

/** IPVS binds the addresses of Services on each node, so their traffic passes the input chain of the firewall. */
function buildServiceNetworks(host: ClusterHost, { vars }: ClusterHost = host): { serviceNetworks?: string[] } {
  const usesIpvs = kubeProxyMode(vars) === 'ipvs' || getPluginNeeds(vars).ipvs === true;
  const networks = usesIpvs && isNode(host) ? listLoadBalancerNetworks(vars) : [];
  return networks.length === 0 ? {} : { serviceNetworks: [...networks] };
}

const proxyAndCa = ({ vars }: ClusterHost) => ({ proxy: buildProxyVars(vars), trustedCAs: getTrustedCAs(vars) });
const bundleVerify = () => ({ folder: bundleFolder });

/** Returns the vars builders of the roles that prepare a host. `controlPlane` is the first control-plane node. */
export const hostRoleVars = (controlPlane: ClusterHost | undefined, leaving: readonly ClusterHost[] = []) => ({
  preflight: (host: ClusterHost) => ({
    ...host.vars.preflight,
    controlPlane: host.groups.includes('controlPlane'),
    node: isNode(host),
    ports: [...listHostPorts(host, controlPlane)],
    version: host.vars.versions.kubernetes,
    unknown: { amd64: listUnavailableArtifacts(host, 'amd64'), arm64: listUnavailableArtifacts(host, 'arm64') },
    podSubnet: host.vars.cluster.podSubnet,
    serviceSubnet: host.vars.cluster.serviceSubnet,
    vip: getEndpoint(host.vars.cluster).vip ?? '',
    endpoint: formatEndpoint(buildEndpointVars(host.vars)),
    vipInterface: host.vars.keepalived.interface,
    keepsSwap: keepsSwap(host),
    requirements: buildPreflightRequirements(host, controlPlane),
  }),
  hostname: ({ vars }: ClusterHost) => {
    const { host: name, hostsAddress: vip } = getEndpoint(vars.cluster);
    return { ...(vip !== undefined && { endpoint: { name, vip } }), ...(usesDualStack({ vars }) && { ipv6: true }) };
  },
  proxyAndCa,
  bundleVerify,
  /** @deprecated Use `proxyAndCa`. */
  wayOut: proxyAndCa,
  /** @deprecated Use `bundleVerify`. */
  bundleWhole: bundleVerify,
  mirror: (host: ClusterHost) => ({ folder: bundleFolder, port: bundlePort(host) }),
  packageRepos: (host: ClusterHost) => ({
    ...resolveMirror(host.vars).packageMirror,
    ...(servesBundle(host) ? bundledArchives : {}),
    ...host.vars.packages,
    extra: [...getRequirements(host, controlPlane).packages, ...host.vars.packages.extra],
  }),
  firewalld: (host: ClusterHost) => ({
    ...host.vars.firewalld,
    mode: host.vars.firewall,
    ports: [...listHostPorts(host, controlPlane)],
    nodeNetwork: host.vars.cluster.nodeNetwork,
    podSubnet: host.vars.cluster.podSubnet,
    ...buildTrustedHosts(host, leaving),
    ...buildServiceNetworks(host, controlPlane),
  }),
  selinux: ({ vars }: ClusterHost) => ({ mode: vars.selinux }),
  sysctl: (host: ClusterHost) => ({
    ...buildKernelConfig(host, controlPlane),
    networkManager: host.vars.networkManager,
    ...omitUndefined({ interfaces: getPluginNeeds((controlPlane ?? host).vars).interfaces?.slice() }),
    ...(isNode(host) && { keepForeignRoutes: true }),
    ...(usesDualStack(host) && isNode(host) && { keepRouterAdvertisements: true }),
  }),
  chrony: ({ vars }: ClusterHost) => ({ ...vars.chrony, timezone: vars.timezone }),
});
