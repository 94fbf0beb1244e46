import { expandedAddress, type IpFamily, ipFamily, parseNetwork } from '../../../lib/internal.ts';

export interface AddressRange {
  readonly family: IpFamily;
  readonly first: bigint;
  readonly last: bigint;
  /** A network or `FIRST-LAST`, the two forms that MetalLB takes. */
  readonly text: string;
}

function toNumber(address: string, family: IpFamily): bigint {
  const parts = family === 'IPv4' ? address.split('.') : expandedAddress(address).split(':');
  const [bits, prefix] = family === 'IPv4' ? [8n, ''] : [16n, '0x'];
  return parts.reduce((sum, part) => (sum << bits) + BigInt(`${prefix}${part}`), 0n);
}

/** Parses an address, a network or `FIRST-LAST`. Returns undefined for any other text. */
export function parseRange(text: string): AddressRange | undefined {
  const network = parseNetwork(text);
  const [from = '', to = from, ...rest] = network
    ? [network.first, network.last]
    : text.split('-').map((part) => part.trim());
  const family = ipFamily(from);
  if (family === undefined || ipFamily(to) !== family || rest.length > 0 || network?.hasHostBits === true)
    return undefined;
  const [first, last] = [toNumber(from, family), toNumber(to, family)];
  return first > last ? undefined : { family, first, last, text: network?.text ?? `${from}-${to}` };
}

export const rangesOverlap = (a: AddressRange, b: AddressRange): boolean =>
  a.family === b.family && a.first <= b.last && b.first <= a.last;

export const rangeContains = (outer: AddressRange, inner: AddressRange): boolean =>
  outer.family === inner.family && outer.first <= inner.first && inner.last <= outer.last;

/** Takes the largest network at the start of the range, until no address is left. */
export function toNetworks(range: AddressRange): readonly string[] {
  const { family, first, last } = range;
  if (first > last) return [];
  const [width, partBits, radix, separator] = family === 'IPv4' ? [32, 8, 10, '.'] : [128, 16, 16, ':'];
  const fits = (size: bigint): boolean => first % size === 0n && first + size - 1n <= last;
  let hostBits = 0;
  while (fits(2n << BigInt(hostBits))) hostBits++;
  const parts = Array.from({ length: width / partBits }, (_, i) =>
    BigInt.asUintN(partBits, first >> BigInt(width - partBits * (i + 1))).toString(radix),
  );
  const network = `${parts.join(separator)}/${width - hostBits}`;
  return [parseNetwork(network)?.text ?? network, ...toNetworks({ ...range, first: first + (1n << BigInt(hostBits)) })];
}
