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

const octet = /^(?:0|[1-9]\d{0,2})$/;

/** Parses four decimal octets, or returns undefined. Rejects leading zeros, which inet_aton(3) reads as octal. */
export function parseAddress(text: string): number | undefined {
  const parts = text.split('.');
  if (parts.length !== 4) return undefined;
  let address = 0;
  for (const part of parts) {
    if (!octet.test(part) || Number(part) > 255) return undefined;
    address = address * 256 + Number(part);
  }
  return address;
}

export function formatAddress(address: number): string {
  return [24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join('.');
}

/** Parses `a.b.c.d/0…32`, or returns undefined. Host bits are reported, not rejected. */
export function parseCidr(text: string): Cidr | undefined {
  const [addressText, bits, ...extra] = text.split('/');
  if (addressText === undefined || bits === undefined || extra.length > 0) return undefined;
  const address = parseAddress(addressText);
  if (address === undefined || !/^(?:\d|[12]\d|3[0-2])$/.test(bits)) return undefined;
  const prefix = Number(bits);
  const size = 2 ** (32 - prefix);
  const first = address - (address % size);
  return { text, prefix, first, last: first + size - 1, hostBits: address !== first };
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
  const address = cidr.first + index;
  return cidrContains(cidr, address) ? formatAddress(address) : undefined;
}
