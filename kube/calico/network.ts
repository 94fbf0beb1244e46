import type { HostView } from '../../lib/index.ts';
import { isDualStack } from '../../lib/internal.ts';
import { markerDir } from '../paths.ts';
import { definePort, type Port } from '../ports.ts';
import type { CalicoVars } from './vars.ts';

type TunnelSettings = Pick<CalicoVars, 'encapsulation'> & Partial<Pick<CalicoVars, 'mode' | 'podSubnet'>>;

const usesVxlan = ({ encapsulation, mode, podSubnet = '' }: TunnelSettings): boolean =>
  encapsulation === 'vxlan' || (isDualStack(podSubnet) && mode !== 'Never');

/** IPv6 does not work on a link with a smaller MTU (RFC 8200). */
export const minimumIpv6Mtu = 1280;

/**
 * Returns the MTU that the network between the nodes needs, or undefined if Calico adapts to any.
 * @see https://docs.tigera.io/calico/latest/networking/configuring/mtu
 */
export function getRequiredMtu(settings: TunnelSettings & Pick<CalicoVars, 'mtu'>): number | undefined {
  const { encapsulation, mode, podSubnet = '' } = settings;
  const hasIpv6 = isDualStack(podSubnet);
  const mtu = settings.mtu ?? (hasIpv6 ? minimumIpv6Mtu : undefined);
  // Within one subnet, CrossSubnet does not encapsulate.
  if (mtu === undefined || mode !== 'Always') return mtu;
  return mtu + (hasIpv6 ? 70 : { ipip: 20, vxlan: 50 }[encapsulation]);
}

/** Ports that Calico uses on each node: https://docs.tigera.io/calico/3.28/getting-started/kubernetes/requirements */
export function calicoPorts(settings: TunnelSettings & Pick<CalicoVars, 'variant'>): readonly Port[] {
  const { encapsulation, variant } = settings;
  return [
    definePort('9099/tcp', 'calico-node'),
    ...(encapsulation === 'ipip'
      ? [
          definePort('179/tcp', 'bird', 'hosts'),
          // The name of IP protocol 4 (IPv4 in IPv4) in protocols(5).
          definePort('ipencap', 'calico-node', 'hosts'),
        ]
      : []),
    ...(usesVxlan(settings) ? [definePort('4789/udp', 'calico-node', 'hosts')] : []),
    ...(variant === 'typha' ? ['5473/tcp', '9098/tcp'].map((what) => definePort(what, 'calico-typha', 'hosts')) : []),
  ];
}

/** Calico's workloads, plus CoreDNS, which becomes ready only when the pod network works. */
export const calicoWorkloads = ({ variant }: Pick<CalicoVars, 'variant'>): string[] => [
  'daemonset/calico-node',
  ...(variant === 'typha' ? ['deployment/calico-typha'] : []),
  'deployment/coredns',
];

/** Typha listens on a host port, so replicas beyond the number of nodes would stay Pending. */
export function capTyphaReplicas(
  { typhaReplicas, nodeGroups }: Pick<CalicoVars, 'typhaReplicas' | 'nodeGroups'>,
  inventory: readonly Pick<HostView, 'groups'>[],
): number {
  const nodes = inventory.filter(({ groups }) => nodeGroups?.some((name) => groups.includes(name)) ?? true);
  return Math.min(typhaReplicas, nodes.length);
}

/** Where each control-plane node keeps the upstream manifest. */
export const calicoManifestPath = `${markerDir}/calico-upstream.yaml`;
