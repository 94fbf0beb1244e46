import { type IpFamily, isDualStack, networkOfFamily, parseNetwork } from '../../lib/internal.ts';

type Flags = Readonly<Record<string, string>>;

/** The size of the pod range that kube-controller-manager gives each Node. */
export interface NodeMask {
  /** The flag that sets it. With dual stack, kube-controller-manager rejects the flag without a family. */
  readonly flag: string;
  readonly value: string;
}

const defaultMasks = { IPv4: 24, IPv6: 64 } as const;

/** kubeadm allows this many bits between the prefix of the pod subnet and the node mask. */
export const maxNodeBits = 16;

export function getNodeMask(podSubnet: string, flags: Flags, family: IpFamily): NodeMask {
  const flag = `node-cidr-mask-size${isDualStack(podSubnet) ? `-${family.toLowerCase()}` : ''}`;
  return { flag, value: flags[flag] ?? String(family === 'IPv4' ? defaultMasks.IPv4 : deriveIpv6Mask(podSubnet)) };
}

/**
 * The default of /64 suits only a subnet from /48 to /56. The mask cannot change once Nodes have their ranges, so it
 * depends on nothing but the subnet.
 */
function deriveIpv6Mask(podSubnet: string): number {
  const prefix = parseNetwork(networkOfFamily(podSubnet, 'IPv6') ?? '')?.prefix ?? 56;
  return prefix >= 48 && prefix <= 56 ? defaultMasks.IPv6 : Math.min(prefix + maxNodeBits, 120);
}

/** Adds the IPv6 node mask to the flags of kube-controller-manager, unless it is the default. */
export function withNodeMask(podSubnet: string, flags: Flags): Flags {
  const { flag, value } = getNodeMask(podSubnet, flags, 'IPv6');
  return !isDualStack(podSubnet) || value === String(defaultMasks.IPv6) ? flags : { ...flags, [flag]: value };
}
