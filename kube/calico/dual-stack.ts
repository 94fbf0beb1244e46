// https://docs.tigera.io/calico/latest/networking/ipam/ipv6

import { badInput } from '../../lib/index.ts';
import { networkOfFamily } from '../../lib/internal.ts';
import type { Modes } from './state.ts';
import type { CalicoVars } from './vars.ts';

/** IPIP cannot carry IPv6, so the IPv6 pool uses VXLAN with either encapsulation. */
export const ipv6Modes = ({ mode }: Pick<CalicoVars, 'mode'>): Modes => ({ ipipMode: 'Never', vxlanMode: mode });

/** Returns the variables of calico-node that enable IPv6, or none for a single-stack cluster. */
export function ipv6Environment(settings: CalicoVars): Readonly<Record<string, string>> {
  const subnet = networkOfFamily(settings.podSubnet, 'IPv6');
  if (subnet === undefined) return {};
  const { autodetection } = settings;
  return {
    IP6: 'autodetect',
    // The methods cidr= and can-reach= name IPv4 addresses.
    IP6_AUTODETECTION_METHOD: /^(skip-)?interface=/.test(autodetection) ? autodetection : 'kubernetes-internal-ip',
    FELIX_IPV6SUPPORT: 'true',
    CALICO_IPV6POOL_CIDR: subnet,
    CALICO_IPV6POOL_VXLAN: ipv6Modes(settings).vxlanMode,
    // As for IPv4: the network outside the cluster has no route to the pods.
    CALICO_IPV6POOL_NAT_OUTGOING: 'true',
  };
}

/**
 * Makes Calico's IPAM assign an address of each family. The template has unquoted placeholders, so it is not JSON.
 * @throws BadInput if it does not use Calico's IPAM
 */
export function withBothFamilies(cniTemplate: string): string {
  const ipam = /"type":\s*"calico-ipam"/;
  if (ipam.test(cniTemplate)) return cniTemplate.replace(ipam, '$&, "assign_ipv4": "true", "assign_ipv6": "true"');
  throw badInput('the Calico manifest does not use calico-ipam, so dual stack cannot be enabled in it', {
    fix: 'point source.urls to the unmodified calico.yaml or calico-typha.yaml',
  });
}
