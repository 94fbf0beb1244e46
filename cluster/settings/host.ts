import type { HostView } from '../../lib/index.ts';
import { bundledArchives, bundleFolder, bundlePort, servesBundle } from '../bundle-host.ts';
import { wanted } from '../downloads.ts';
import { isNode } from '../etcd.ts';
import { mirrorOf } from '../mirrors.ts';
import { proxyOf } from '../outside.ts';
import { portsOn } from '../ports.ts';
import { kernelConfigOf, requirementsOf } from '../requirements.ts';
import type { ClusterVars } from '../schema.ts';
import { artifact, checksumKey } from '../sources.ts';

type Host = HostView<ClusterVars>;

/** What a host will need and no file is known of for its processor. Programs of etcd are for its members and for control planes. */
function unknownOn(host: Host, arch: 'amd64' | 'arm64'): string[] {
  return wanted(host.vars)
    .filter((name) => (name === 'etcd' ? !host.groups.includes('workers') : isNode(host)))
    .filter((name) => artifact(name, host.vars)[arch] === undefined)
    .map((name) => checksumKey(name, host.vars));
}

/** What the roles are told that prepare a machine before Kubernetes comes. `controlPlane`: the first control-plane node. */
export const hostSettings = (controlPlane: Host | undefined) => ({
  preflight: (host: Host) => ({
    ...host.vars.preflight,
    controlPlane: host.groups.includes('controlPlane'),
    node: isNode(host),
    ports: [...portsOn(host)],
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
  wayOut: ({ vars }: Host) => ({ proxy: proxyOf(vars), authorities: vars.authorities }),
  bundleWhole: () => ({ folder: bundleFolder }),
  mirror: (host: Host) => ({ folder: bundleFolder, port: bundlePort(host) }),
  packageRepos: (host: Host) => ({
    ...mirrorOf(host.vars).packageMirror,
    ...(servesBundle(host) ? bundledArchives : {}),
    ...host.vars.packages,
    extra: [...requirementsOf(host, controlPlane).packages, ...host.vars.packages.extra],
  }),
  firewalld: (host: Host) => ({
    ...host.vars.firewalld,
    mode: host.vars.firewall,
    ports: [...portsOn(host)],
    nodeNetwork: host.vars.cluster.nodeNetwork,
    podSubnet: host.vars.cluster.podSubnet,
  }),
  selinux: ({ vars }: Host) => ({ mode: vars.selinux }),
  sysctl: (host: Host) => ({ ...kernelConfigOf(host, controlPlane), networkManager: host.vars.networkManager }),
  chrony: ({ vars }: Host) => ({ ...vars.chrony, timezone: vars.timezone }),
});
