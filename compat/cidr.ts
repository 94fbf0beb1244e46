// The deprecated exports that take IPv4 addresses as unsigned 32-bit numbers.

import { ipFamily, nthAddress, parseNetwork } from '../lib/core/ip.ts';

/** An IPv4 network (RFC 4632). Addresses are unsigned 32-bit numbers. */
export interface Cidr {
  /** The original notation. */
  readonly text: string;
  readonly prefix: number;
  /** The network address. */
  readonly first: number;
  /** The broadcast address. */
  readonly last: number;
  /** Whether the notation has host bits set, as in `10.96.0.0/8`. */
  readonly hostBits: boolean;
}

const toNumber = (address: string): number => Buffer.from(address.split('.').map(Number)).readUInt32BE();

/** Parses four decimal octets, or returns undefined. */
export function parseAddress(text: string): number | undefined {
  return ipFamily(text) === 'IPv4' ? toNumber(text) : undefined;
}

export function formatAddress(address: number): string {
  return nthAddress('0.0.0.0/0', address >>> 0) ?? '';
}

/** Parses `a.b.c.d/0…32`, or returns undefined. Host bits are reported, not rejected. */
export function parseCidr(text: string): Cidr | undefined {
  const network = parseNetwork(text);
  if (network?.family !== 'IPv4') return undefined;
  const { prefix, first, last, hasHostBits } = network;
  return { text, prefix, first: toNumber(first), last: toNumber(last), hostBits: hasHostBits };
}

/** `10.96.0.0/8` → `10.0.0.0/8` */
export function formatNetwork(cidr: Cidr): string {
  return `${formatAddress(cidr.first)}/${cidr.prefix}`;
}

export function cidrContains(cidr: Cidr, address: number): boolean {
  return address >= cidr.first && address <= cidr.last;
}

export function cidrsOverlap(a: Cidr, b: Cidr): boolean {
  return a.first <= b.last && b.first <= a.last;
}

/** Whether this is the network or broadcast address. /31 and /32 networks have neither (RFC 3021). */
export function isReservedAddress(cidr: Cidr, address: number): boolean {
  return cidr.prefix < 31 && (address === cidr.first || address === cidr.last);
}

/** Returns the address at an offset from the network address, or undefined if it is outside the network. */
export function addressAt(cidr: Cidr, index: number): string | undefined {
  return nthAddress(formatNetwork(cidr), index);
}
