import type { Facts } from '../../lib/index.ts';
import { cidrContains, parseAddress, parseCidr } from '../../lib/internal.ts';

/** Where the virtual address goes on a host, or why it cannot. */
export type VipInterface =
  | { readonly device: string; readonly prefix: string }
  | { readonly wrong: string; readonly fix: string };

interface Wish {
  readonly address: string;
  readonly vip: string;
  /** undefined = the one that holds the host's address */
  readonly interface?: string | undefined;
}

/**
 * The interface for the VIP, and the prefix length of the network there. keepalived would put the address anywhere without a
 * word, and then nobody would find it.
 */
export function findVipInterface(
  { interfaces }: Pick<Facts, 'interfaces'>,
  { address, vip, interface: wished }: Wish,
): VipInterface {
  const holder = interfaces.find(({ addresses }) => addresses.some((each) => each.startsWith(`${address}/`)));
  const found = wished === undefined ? holder : interfaces.find(({ name }) => name === wished);
  if (found === undefined) {
    const there = interfaces.map(({ name, addresses }) => `${name} (${addresses.join(' ')})`).join(', ');
    return {
      wrong: `no interface ${wished ?? `with the address ${address}`}; there are: ${there}`,
      fix: 'set keepalived.interface, or correct the address of the host in hosts.ts',
    };
  }
  const own = found.addresses.find((each) => each.startsWith(`${address}/`));
  if (own === undefined) {
    const right = holder === undefined ? '' : `, ${holder.name} has`;
    return {
      wrong: `the interface ${found.name} has not the address ${address} of the host${right}`,
      fix: 'leave keepalived.interface out: the one with the address of the host is taken',
    };
  }
  const network = parseCidr(own);
  const number = parseAddress(vip);
  // A /32 says nothing of who else is there.
  if (network !== undefined && network.prefix < 32 && number !== undefined && !cidrContains(network, number)) {
    return {
      wrong: `the virtual address ${vip} is outside the network of ${found.name}, ${own}`,
      fix: 'take a free address of that network as cluster.endpoint.vip, or correct the prefix length of the interface',
    };
  }
  return { device: found.name, prefix: own.split('/')[1] ?? '32' };
}
