import { createHash } from 'node:crypto';

// Reads fingerprints and expiry dates from OpenPGP public keys (RFC 9580), because hosts may have no gpg.
// It verifies no signature: apt and rpm do that when they use the key.

/** A primary key or a subkey. */
export interface KeyPart {
  /** Upper-case hex. */
  readonly fingerprint: string;
  /** Seconds since the epoch, or Infinity if the key never expires. */
  readonly expires: number;
  readonly canSign: boolean;
}

export interface PublicKey extends KeyPart {
  readonly subkeys: readonly KeyPart[];
}

interface Packet {
  readonly tag: number;
  readonly body: Buffer;
}

interface Signature {
  readonly type: number;
  /** The hashed subpackets, by type. */
  readonly fields: ReadonlyMap<number, Buffer>;
  /** The key ID or fingerprint in upper-case hex, or empty if the signature has none. */
  readonly issuer: string;
}

const tags = { signature: 2, secretKey: 5, publicKey: 6, subkey: 14 } as const;
const fields = { created: 2, keyLifetime: 9, issuerId: 16, keyFlags: 27, issuerFingerprint: 33 } as const;
const armorStart = '-----BEGIN PGP PUBLIC KEY BLOCK-----';

/** Returns every key in an armored or binary file, or [] if any part of it is not a readable public key. */
export function readKeys(file: Buffer): readonly PublicKey[] {
  try {
    return decodeBlocks(file).flatMap((block) => parseKeys(parsePackets(block)));
  } catch (error) {
    // Buffer's readers report truncated data this way too.
    if (error instanceof RangeError) return [];
    throw error;
  }
}

/** Converts a key file to ASCII armor, in the same format that package-repo.ts uses for binary keys. */
export function toArmored(file: Buffer): string {
  if (file.includes(armorStart)) return file.toString();
  const body = file.toString('base64').replace(/.{1,76}/g, '$&\n');
  return `${armorStart}\n\n${body}-----END PGP PUBLIC KEY BLOCK-----\n`;
}

function decodeBlocks(file: Buffer): readonly Buffer[] {
  if (!file.includes(armorStart)) return [file];
  const blocks = file.toString('latin1').split(armorStart).slice(1);
  return blocks.map((block) => {
    const end = block.indexOf('-----END');
    if (end === -1) throw new RangeError('the armor has no end');
    // Headers contain a colon, and the checksum starts with "=".
    const rows = block.slice(0, end).split('\n');
    return Buffer.from(rows.filter((row) => !/^=|:/.test(row)).join(''), 'base64');
  });
}

function slice(data: Buffer, start: number, length: number): Buffer {
  if (start + length > data.length) throw new RangeError('truncated');
  return data.subarray(start, start + length);
}

/** Decodes the length at `at`, and returns it with the offset of the data that follows (§4.2.1, §5.2.3.7). */
function readLength(data: Buffer, at: number): readonly [length: number, start: number] {
  const first = data.readUInt8(at);
  if (first < 192) return [first, at + 1];
  if (first === 255) return [data.readUInt32BE(at + 1), at + 5];
  return [(first - 192) * 256 + data.readUInt8(at + 1) + 192, at + 2];
}

function parsePackets(data: Buffer): readonly Packet[] {
  const packets: Packet[] = [];
  for (let at = 0; at < data.length;) {
    const header = data.readUInt8(at);
    if (header < 0x80) throw new RangeError('not a packet');
    const legacy = header < 0xc0;
    const size = 2 ** (header & 3);
    const [length, start] = legacy ? [data.readUIntBE(at + 1, size), at + 1 + size] : readLength(data, at + 1);
    packets.push({ tag: legacy ? (header >> 2) & 15 : header & 63, body: slice(data, start, length) });
    at = start + length;
  }
  return packets;
}

/** Starts a new group at each packet with this tag. Packets before the first one are dropped. */
function groupPackets(packets: readonly Packet[], tag: number): readonly (readonly [Packet, ...Packet[]])[] {
  const result: [Packet, ...Packet[]][] = [];
  for (const packet of packets) {
    if (packet.tag === tag) result.push([packet]);
    else result.at(-1)?.push(packet);
  }
  return result;
}

function parseKeys(packets: readonly Packet[]): readonly PublicKey[] {
  if (packets[0]?.tag !== tags.publicKey || packets.some(({ tag }) => tag === tags.secretKey)) {
    throw new RangeError('not a public key');
  }
  return groupPackets(packets, tags.publicKey).map(([primary, ...rest]) => {
    const owner = computeFingerprint(primary.body);
    const firstSubkey = rest.findIndex(({ tag }) => tag === tags.subkey);
    return {
      ...parseKeyPart(primary, firstSubkey === -1 ? rest : rest.slice(0, firstSubkey), owner),
      subkeys: groupPackets(rest, tags.subkey).map(([subkey, ...after]) => parseKeyPart(subkey, after, owner)),
    };
  });
}

/** Computes a key's fingerprint (§5.5.4). */
function computeFingerprint(body: Buffer): string {
  const version = body.readUInt8(0);
  if (version < 4 || version > 6) throw new RangeError('unknown key version');
  const prefix = Buffer.alloc(version === 4 ? 3 : 5, 0x95 + version);
  prefix.writeUIntBE(body.length, 1, prefix.length - 1);
  const hash = createHash(version === 4 ? 'sha1' : 'sha256');
  return hash.update(prefix).update(body).digest('hex').toUpperCase();
}

/** Uses the newest self-signature. As in GnuPG, a value in a direct key signature takes precedence. */
function parseKeyPart({ body }: Packet, following: readonly Packet[], owner: string): KeyPart {
  const created = (signature: Signature): number => signature.fields.get(fields.created)?.readUInt32BE() ?? 0;
  const selfSignatures = following
    .flatMap((packet) => (packet.tag === tags.signature ? parseSignature(packet.body) : []))
    .filter(({ issuer }) => owner.endsWith(issuer) || owner.startsWith(issuer))
    .toSorted((a, b) => created(a) - created(b));
  const direct = selfSignatures.findLast(({ type }) => type === 0x1f);
  const binding = selfSignatures.findLast(({ type }) => type >= 0x10 && type <= 0x18);
  const field = (type: number): Buffer | undefined => direct?.fields.get(type) ?? binding?.fields.get(type);
  const lifetime = field(fields.keyLifetime)?.readUInt32BE() ?? 0;
  return {
    fingerprint: computeFingerprint(body),
    expires: lifetime === 0 ? Infinity : body.readUInt32BE(1) + lifetime,
    canSign: ((field(fields.keyFlags)?.[0] ?? 2) & 2) !== 0,
  };
}

/** Parses a signature packet (§5.2.3). Returns [] for version 3, which has no subpackets. */
function parseSignature(body: Buffer): readonly Signature[] {
  const version = body.readUInt8(0);
  if (version < 4) return [];
  const size = version === 6 ? 4 : 2;
  const area = (at: number): Buffer => slice(body, at + size, body.readUIntBE(at, size));
  const hashed = parseSubpackets(area(4));
  const allSubpackets = new Map([...parseSubpackets(area(4 + size + area(4).length)), ...hashed]);
  const issuer = allSubpackets.get(fields.issuerFingerprint)?.subarray(1) ?? allSubpackets.get(fields.issuerId);
  return [{ type: body.readUInt8(1), fields: hashed, issuer: issuer?.toString('hex').toUpperCase() ?? '' }];
}

function parseSubpackets(area: Buffer): ReadonlyMap<number, Buffer> {
  const result = new Map<number, Buffer>();
  for (let at = 0; at < area.length;) {
    const [length, start] = readLength(area, at);
    const subpacket = slice(area, start, length);
    result.set(subpacket.readUInt8(0) & 127, subpacket.subarray(1));
    at = start + length;
  }
  return result;
}
