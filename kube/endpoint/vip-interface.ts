import { type Facts, type Probe, sh } from '../../lib/index.ts';
import { named, networkContains } from '../../lib/internal.ts';

/** The interface for the VIP, or the reason why the host has none. */
type VipInterface =
  | { readonly device: string; readonly prefix: string; readonly vrrpDevice?: string }
  | { readonly message: string; readonly fix: string };

interface VipOptions {
  readonly address: string;
  readonly vip: string;
  /** Defaults to the interface that has the host's address. */
  readonly interface?: string | undefined;
}

/**
 * Finds the interface for the VIP and the prefix length of its network. keepalived accepts any interface without a
 * warning, even one on which the VIP is unreachable.
 */
export function findVipInterface(
  { interfaces }: Pick<Facts, 'interfaces'>,
  { address, vip, interface: configured }: VipOptions,
): VipInterface {
  const holder = interfaces.find(({ addresses }) => addresses.some((cidr) => cidr.startsWith(`${address}/`)));
  const selected = configured === undefined ? holder : interfaces.find(({ name }) => name === configured);
  if (selected === undefined) {
    const available = interfaces.map(({ name, addresses }) => `${name} (${addresses.join(' ')})`).join(', ');
    return {
      message: `no interface ${configured ?? `with the address ${address}`}; available interfaces: ${available}`,
      fix: 'set keepalived.interface, or correct the address of the host in hosts.ts',
    };
  }
  const findNetwork = (addresses: readonly string[]): string | undefined =>
    addresses.find((cidr) => !cidr.startsWith(`${vip}/`) && networkContains(cidr, vip));
  const network = findNetwork(selected.addresses);
  // The members know each other by their own addresses, so VRRP stays on that interface.
  if (
    holder !== undefined &&
    holder !== selected &&
    (network !== undefined || findNetwork(holder.addresses) === undefined)
  )
    return { device: selected.name, prefix: network?.split('/')[1] ?? '32', vrrpDevice: holder.name };
  const hostCidr = selected.addresses.find((cidr) => cidr.startsWith(`${address}/`));
  if (hostCidr === undefined) {
    const hint = holder === undefined ? '' : `; ${holder.name} has it`;
    return {
      message: `interface ${selected.name} does not have the host's address ${address}${hint}`,
      fix: "remove keepalived.interface to use the interface that has the host's address",
    };
  }
  // A /32 prefix gives no information about the surrounding network.
  const vipCidr = hostCidr.endsWith('/32') || networkContains(hostCidr, vip) ? hostCidr : network;
  if (vipCidr === undefined) {
    return {
      message: `the VIP ${vip} is outside the network of ${selected.name}, ${hostCidr}`,
      fix: 'set cluster.endpoint.vip to an unused address in that network, set keepalived.interface, or correct the prefix length of the interface',
    };
  }
  return { device: selected.name, prefix: vipCidr.split('/')[1] ?? '32' };
}

/** Reads whether a host currently has an address. */
export function hasAddressProbe(address: string): Probe<boolean> {
  return {
    script: named('has-address', sh`ip -o addr show to ${`${address}/32`} | grep -q . && echo yes || echo no`),
    parse: (out) => out.toString('utf8').trim() === 'yes',
  };
}
