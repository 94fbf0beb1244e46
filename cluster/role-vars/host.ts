import type { HostView } from '../../lib/index.ts';
import { bundledArchives, bundleFolder, bundlePort, servesBundle } from '../artifacts/bundle-host.ts';
import { resolveMirror } from '../artifacts/mirrors.ts';
import { artifactSources, checksumKey } from '../artifacts/sources.ts';
import { listArtifacts } from '../downloads.ts';
import type { ClusterVars } from '../schema/index.ts';
import { isNode } from '../topology.ts';
import { listHostPorts } from './ports.ts';
import { buildProxyVars } from './proxy.ts';
import { buildKernelConfig, getRequirements } from './requirements.ts';

type Host = HostView<ClusterVars>;

/** What a host will need and no file is known of for its processor. Programs of etcd are for its members and for control planes. */
function unknownOn(host: Host, arch: 'amd64' | 'arm64'): string[] {
  return listArtifacts(host.vars)
    .filter((name) => (name === 'etcd' ? !host.groups.includes('workers') : isNode(host)))
    .filter((name) => artifactSources(name, host.vars)[arch] === undefined)
    .map((name) => checksumKey(name, host.vars));
}

/** What the roles are told that prepare a machine before Kubernetes comes. `controlPlane`: the first control-plane node. */
export const hostSettings = (controlPlane: Host | undefined) => ({
  preflight: (host: Host) => ({
    ...host.vars.preflight,
    controlPlane: host.groups.includes('controlPlane'),
    node: isNode(host),
    ports: [...listHostPorts(host)],
    version: host.vars.versions.kubernetes,
    unknown: { amd64: unknownOn(host, 'amd64'), arm64: unknownOn(host, 'arm64') },
    podSubnet: host.vars.cluster.podSubnet,
    serviceSubnet: host.vars.cluster.serviceSubnet,
    vip: host.vars.cluster.endpoint.vip,
    vipInterface: host.vars.keepalived.interface,
  }),
  hostname: ({ vars }: Host) => {
    const { name, vip } = vars.cluster.endpoint;
    return name === undefined ? {} : { endpoint: { name, vip } };
  },
  wayOut: ({ vars }: Host) => ({ proxy: buildProxyVars(vars), authorities: vars.authorities }),
  bundleWhole: () => ({ folder: bundleFolder }),
  mirror: (host: Host) => ({ folder: bundleFolder, port: bundlePort(host) }),
  packageRepos: (host: Host) => ({
    ...resolveMirror(host.vars).packageMirror,
    ...(servesBundle(host) ? bundledArchives : {}),
    ...host.vars.packages,
    extra: [...getRequirements(host, controlPlane).packages, ...host.vars.packages.extra],
  }),
  firewalld: (host: Host) => ({
    ...host.vars.firewalld,
    mode: host.vars.firewall,
    ports: [...listHostPorts(host)],
    nodeNetwork: host.vars.cluster.nodeNetwork,
    podSubnet: host.vars.cluster.podSubnet,
  }),
  selinux: ({ vars }: Host) => ({ mode: vars.selinux }),
  sysctl: (host: Host) => ({ ...buildKernelConfig(host, controlPlane), networkManager: host.vars.networkManager }),
  chrony: ({ vars }: Host) => ({ ...vars.chrony, timezone: vars.timezone }),
});
