import type { HostView } from '../../lib/index.ts';
import { definePort, markerDir, type Port } from '../../lib/kubernetes/internal.ts';
import type { CalicoVars } from './vars.ts';

/** Ports that Calico uses on each node: https://docs.tigera.io/calico/3.28/getting-started/kubernetes/requirements */
export function calicoPorts({
  encapsulation,
  variant,
}: Pick<CalicoVars, 'encapsulation' | 'variant'>): readonly Port[] {
  return [
    definePort('9099/tcp', 'calico-node'),
    ...(encapsulation === 'ipip'
      ? [
          definePort('179/tcp', 'bird', 'hosts'),
          // The name of IP protocol 4 (IPv4 in IPv4) in protocols(5).
          definePort('ipencap', 'calico-node', 'hosts'),
        ]
      : [definePort('4789/udp', 'calico-node', 'hosts')]),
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
