// IP networks, as pg_hba.conf compares them.

import { isIPv4 } from 'node:net';

export interface Network {
  readonly bits: 32 | 128;
  /** It has no bits outside of the mask. */
  readonly value: bigint;
  /** pg_hba.conf allows gaps in it. */
  readonly mask: bigint;
}

function parseAddress(address: string): bigint {
  if (isIPv4(address)) return address.split('.').reduce((value, byte) => (value << 8n) | BigInt(byte), 0n);

  // The URL parser turns an IPv4 address at the end into two groups.
  const text = new URL(`http://[${address}]`).hostname.slice(1, -1);
  const [head = [], tail = []] = text.split('::').map((part) => part.split(':').filter(Boolean));
  const groups = [...head, ...Array.from({ length: 8 - head.length - tail.length }, () => '0'), ...tail];
  return groups.reduce((value, group) => (value << 16n) | BigInt(`0x${group}`), 0n);
}

/** Takes a valid address, optionally followed by a slash and the length of the prefix or a mask. */
export function parseNetwork(text: string): Network {
  const [address = '', suffix] = text.split('/');
  const bits = isIPv4(address) ? 32 : 128;
  const length = Number(suffix ?? bits);
  const mask = Number.isInteger(length)
    ? (1n << BigInt(bits)) - (1n << BigInt(bits - length))
    : parseAddress(suffix ?? '');
  return { bits, value: parseAddress(address) & mask, mask };
}

export const overlap = (a: Network, b: Network): boolean =>
  a.bits === b.bits && ((a.value ^ b.value) & a.mask & b.mask) === 0n;

export const contains = (outer: Network, inner: Network): boolean =>
  overlap(outer, inner) && (outer.mask & ~inner.mask) === 0n;

/** Halves a network that `other` overlaps but does not contain, so that one half is outside of `other`. */
export function splitAt(network: Network, other: Network): readonly Network[] {
  const bit = 1n << BigInt((other.mask & ~network.mask).toString(2).length - 1);
  return [0n, bit].map((value) => ({ ...network, value: network.value | value, mask: network.mask | bit }));
}

export const prefixLength = ({ mask }: Network): number => mask.toString(2).replaceAll('0', '').length;

export const isLoopback = (network: Network): boolean =>
  ['127.0.0.0/8', '::1'].some((loopback) => contains(parseNetwork(loopback), network));
