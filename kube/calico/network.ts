import type { HostView } from '../../lib/index.ts';
import { isDualStack } from '../../lib/internal.ts';
import { markerDir } from '../paths.ts';
import { definePort, type Port } from '../ports.ts';
import type { CalicoInput } from './vars.ts';

type TunnelSettings = Pick<CalicoInput, 'encapsulation'> & Partial<Pick<CalicoInput, 'mode' | 'podSubnet'>>;

const usesVxlan = ({ encapsulation, mode, podSubnet = '' }: TunnelSettings): boolean =>
  encapsulation !== 'ipip' || (isDualStack(podSubnet) && mode !== 'Never');

/** IPv6 does not work on a link with a smaller MTU (RFC 8200). */
export const minimumIpv6Mtu = 1280;

/**
 * Returns the MTU that the network between the nodes needs, or undefined if Calico adapts to any.
 * @see https://docs.tigera.io/calico/latest/networking/configuring/mtu
 */
export function getRequiredMtu(settings: TunnelSettings & Pick<CalicoInput, 'mtu'>): number | undefined {
  const { encapsulation, mode, podSubnet = '' } = settings;
  const hasIpv6 = isDualStack(podSubnet);
  const mtu = settings.mtu ?? (hasIpv6 ? minimumIpv6Mtu : undefined);
  // Within one subnet, CrossSubnet does not encapsulate.
  if (mtu === undefined || mode !== 'Always') return mtu;
  return mtu + (hasIpv6 ? 70 : { ipip: 20, vxlan: 50 }[encapsulation ?? 'ipip']);
}

/**
 * Ports that Calico uses on each node. An unset setting has the ports of all its values.
 * @see https://docs.tigera.io/calico/3.28/getting-started/kubernetes/requirements
 */
export function calicoPorts(settings: TunnelSettings & Pick<CalicoInput, 'variant'>): readonly Port[] {
  const { encapsulation, variant } = settings;
  return [
    definePort('9099/tcp', 'calico-node'),
    ...(encapsulation !== 'vxlan'
      ? [
          definePort('179/tcp', 'bird', 'hosts'),
          // The name of IP protocol 4 (IPv4 in IPv4) in protocols(5).
          definePort('ipencap', 'calico-node', 'hosts'),
        ]
      : []),
    ...(usesVxlan(settings) ? [definePort('4789/udp', 'calico-node', 'hosts')] : []),
    ...(variant !== 'plain' ? ['5473/tcp', '9098/tcp'].map((what) => definePort(what, 'calico-typha', 'hosts')) : []),
  ];
}

/** Calico's workloads, plus CoreDNS, which becomes ready only when the pod network works. */
export const calicoWorkloads = ({ variant }: Pick<CalicoInput, 'variant'>): string[] => [
  'daemonset/calico-node',
  ...(variant === 'typha' ? ['deployment/calico-typha'] : []),
  'deployment/coredns',
];

/** Typha listens on a host port, so replicas beyond the number of nodes would stay Pending. */
export const capTyphaReplicas = (
  vars: Pick<CalicoInput, 'typhaReplicas' | 'nodeGroups'>,
  inventory: readonly Pick<HostView, 'groups'>[],
): number => Math.min(vars.typhaReplicas, countNodes(vars, inventory));

export const countNodes = (
  { nodeGroups }: Pick<CalicoInput, 'nodeGroups'>,
  inventory: readonly Pick<HostView, 'groups'>[],
): number => inventory.filter(({ groups }) => nodeGroups?.some((name) => groups.includes(name)) ?? true).length;

/** Where each control-plane node keeps the upstream manifest. */
export const calicoManifestPath = `${markerDir}/calico-upstream.yaml`;
