import type { z } from 'zod';
import { definePort, type Port } from '../../lib/kubernetes/internal.ts';
import type { calicoSettings } from './vars.ts';

/** What Calico needs of a host: https://docs.tigera.io/calico/3.28/getting-started/kubernetes/requirements */
export function calicoPorts({
  encapsulation,
  variant,
}: Pick<z.output<typeof calicoSettings>, 'encapsulation' | 'variant'>): readonly Port[] {
  return [
    definePort('9099/tcp', 'calico-node'),
    ...(encapsulation === 'ipip'
      ? [
          definePort('179/tcp', 'bird', 'hosts'),
          // protocols(5) calls protocol 4 so; Calico wraps IPv4 in IPv4.
          definePort('ipencap', 'calico-node', 'hosts'),
        ]
      : [definePort('4789/udp', 'calico-node', 'hosts')]),
    ...(variant === 'typha' ? ['5473/tcp', '9098/tcp'].map((what) => definePort(what, 'calico-typha', 'hosts')) : []),
  ];
}

/** What runs of it, and what runs only where there is a network. */
export const calicoWorkloads = ({ variant }: Pick<z.output<typeof calicoSettings>, 'variant'>): string[] => [
  'daemonset/calico-node',
  ...(variant === 'typha' ? ['deployment/calico-typha'] : []),
  'deployment/coredns',
];
