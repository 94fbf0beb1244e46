// Addresses and networks of both IP families, as text. This is the only module that imports ipaddr.js.

import { isIPv4, isIPv6 } from 'node:net';
import ipaddr from 'ipaddr.js';

export type IpFamily = 'IPv4' | 'IPv6';

/** A network in CIDR notation. */
export interface Network {
  readonly family: IpFamily;
  readonly prefix: number;
  /** The network has 2 ** hostBits addresses. */
  readonly hostBits: number;
  readonly first: string;
  readonly last: string;
  /** The canonical notation: `10.96.0.0/8` becomes `10.0.0.0/8`. */
  readonly text: string;
  /** Whether the original notation has host bits set. */
  readonly hasHostBits: boolean;
}

/**
 * Returns undefined if the text is not an address. Unlike ipaddr.js, this rejects the octal, hexadecimal and short forms of
 * inet_aton(3) and zone indexes, as Kubernetes does.
 */
export function ipFamily(text: string): IpFamily | undefined {
  // Node takes milliseconds to compile its IPv6 pattern, so avoid it where possible.
  if (!text.includes(':')) return isIPv4(text) ? 'IPv4' : undefined;
  return isIPv6(text) && !text.includes('%') ? 'IPv6' : undefined;
}

const parse = (text: string) => (ipFamily(text) === undefined ? undefined : ipaddr.parse(text));

const format = (address: ipaddr.IPv4 | ipaddr.IPv6): string =>
  address instanceof ipaddr.IPv6 ? address.toRFC5952String() : address.toString();

/** Returns an address as `ip` and Kubernetes print it (RFC 5952). Any other text is returned unchanged. */
export function canonicalAddress(text: string): string {
  const address = text.includes(':') ? parse(text) : undefined;
  return address === undefined ? text : format(address);
}

/** Returns an address without `::`, such as `fd00:0:0:0:0:0:0:1`. Any other text is returned unchanged. */
export const expandedAddress = (text: string): string => parse(text)?.toNormalizedString() ?? text;

/** Returns an address or name as the host part of a URL. */
export const urlHost = (address: string): string => (address.includes(':') ? `[${address}]` : address);

/** Returns undefined if the text is not a network. Host bits are reported, not rejected. */
export function parseNetwork(text: string): Network | undefined {
  const [, address = '', length] = /^([^/]+)\/(0|[1-9]\d{0,2})$/.exec(text) ?? [];
  const family = ipFamily(address);
  const prefix = Number(length);
  const hostBits = (family === 'IPv4' ? 32 : 128) - prefix;
  if (family === undefined || hostBits < 0) return undefined;
  const parser = family === 'IPv4' ? ipaddr.IPv4 : ipaddr.IPv6;
  const first = format(parser.networkAddressFromCIDR(text));
  const last = format(parser.broadcastAddressFromCIDR(text));
  const hasHostBits = first !== canonicalAddress(address);
  return { family, prefix, hostBits, first, last, text: `${first}/${prefix}`, hasHostBits };
}

/** False if either is invalid, or if their families differ. */
export function networkContains(network: string, address: string): boolean {
  const [base = '', length] = network.split('/');
  const [first, parsed] = [parse(base), parse(address)];
  if (first === undefined || parsed?.kind() !== first.kind() || !ipaddr.isValidCIDR(network)) return false;
  return parsed.match(first, Number(length));
}

/** Returns a digit for the family, and the bits of the prefix. Two networks overlap if one's result starts with the other's. */
export function networkBits(network: string): string | undefined {
  const [base = '', length] = network.split('/');
  const bits = parse(base)
    ?.toByteArray()
    .map((byte) => byte.toString(2).padStart(8, '0'));
  return bits && `${familyOf(base) === 'IPv4' ? 0 : 1}${bits.join('').slice(0, Number(length))}`;
}

export function networksOverlap(a: string, b: string): boolean {
  const [first, second] = [parseNetwork(a), parseNetwork(b)];
  if (first === undefined || second === undefined) return false;
  return networkContains(a, second.first) || networkContains(b, first.first);
}

/**
 * Whether no host can have this address: the first of a network, or the broadcast address of an IPv4 network. Networks
 * of one or two addresses have neither (RFC 3021, RFC 6164).
 */
export function isReservedIn(network: string, address: string): boolean {
  const parsed = parseNetwork(network);
  if (parsed === undefined || parsed.hostBits < 2) return false;
  return canonicalAddress(address) === parsed.first || (parsed.family === 'IPv4' && address === parsed.last);
}

/** Returns the address at an offset from the start of a network, or undefined if it is outside the network. */
export function nthAddress(network: string, index: number): string | undefined {
  const parsed = parseNetwork(network);
  if (parsed === undefined || index < 0 || index >= 2 ** parsed.hostBits) return undefined;
  // The host bits of the first address are zero, so there is no carry.
  const bytes = ipaddr.parse(parsed.first).toByteArray();
  const added = bytes.map((byte, i) => byte + (Math.floor(index / 256 ** (bytes.length - 1 - i)) % 256));
  return format(ipaddr.fromByteArray(added));
}

/** Returns the fewest networks that contain these addresses and no other, in the order of the addresses. */
export function summarizeAddresses(addresses: readonly string[]): readonly string[] {
  const networks = addresses.flatMap((address) => parseNetwork(`${address}/${address.includes(':') ? 128 : 32}`) ?? []);
  return mergeHalves([...new Map(networks.map((network) => [network.text, network])).values()]).map(({ text }) => text);
}

/** Replaces each two halves of a network with that network, until none are left. */
function mergeHalves(networks: readonly Network[]): readonly Network[] {
  const byParent = new Map<string, Network>();
  for (const network of networks) {
    const parent = parseNetwork(`${network.first}/${network.prefix - 1}`) ?? network;
    byParent.set(parent.text, byParent.has(parent.text) ? parent : network);
  }
  return byParent.size === networks.length ? networks : mergeHalves([...byParent.values()]);
}

/** Given instead of a list of networks, it derives the list from the host addresses. */
export const derivedNetworks = 'auto';

/** Splits a comma-separated list of networks, as kubeadm takes it. `auto` lists none. */
export const splitNetworks = (list: string): readonly string[] => (list === derivedNetworks ? [] : list.split(','));

/** Returns a comma-separated list with each valid network in its canonical notation. */
export const canonicalNetworks = (list: string): string =>
  list
    .split(',')
    .map((network) => parseNetwork(network)?.text ?? network)
    .join(',');

/** The family of a valid address or network. */
export const familyOf = (text: string): IpFamily => (text.includes(':') ? 'IPv6' : 'IPv4');

/** Returns the first network of this family in a comma-separated list. */
export const networkOfFamily = (list: string, family: IpFamily): string | undefined =>
  splitNetworks(list).find((network) => familyOf(network) === family);

/** Whether a pod or Service subnet has an IPv6 network in addition to its IPv4 network. */
export const isDualStack = (subnet: string): boolean => networkOfFamily(subnet, 'IPv6') !== undefined;
