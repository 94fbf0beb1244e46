// Decides which requests for a kubelet serving certificate are approved.

import { canonicalAddress } from '../../lib/internal.ts';
import { type Element, readRequestedAltNames } from '../certificates/der.ts';
import { readPemBlocks } from '../certificates/pem.ts';

export interface NodeIdentity {
  readonly name: string;
  readonly address: string;
  readonly ipv6Address?: string | undefined;
}

/** A pending CertificateSigningRequest of a kubelet. */
export interface ServingRequest {
  /** The name of the object. */
  readonly name: string;
  /** The node that the API server has authenticated as its author. */
  readonly node: string;
  /** The subject alternative names, such as `DNS:wn01` and `IP:10.0.0.1`. Empty if the request cannot be read. */
  readonly altNames: readonly string[];
}

/** Reads the lines `request NAME NODE BASE64`, and ignores all others. */
export const parseRequests = (output: string): readonly ServingRequest[] =>
  [...output.matchAll(/^request (\S+) (\S+) (\S*)$/gm)].map(([, name = '', node = '', encoded = '']) => ({
    name,
    node,
    altNames: readAltNames(Buffer.from(encoded, 'base64').toString('latin1')),
  }));

function readAltNames(pem: string): readonly string[] {
  const [block] = readPemBlocks(pem);
  // With several blocks, the signer might read another one.
  if (block === undefined || pem.split('-----BEGIN').length !== 2) return [];
  try {
    return readRequestedAltNames(block.der).map(formatAltName);
  } catch {
    return [];
  }
}

/** The tags of GeneralName: RFC 5280, 4.2.1.6. */
const nameTypes: Readonly<Record<number, string>> = { 0x81: 'email', 0x82: 'DNS', 0x86: 'URI', 0x87: 'IP' };

function formatAltName({ tag, content }: Element): string {
  const type = nameTypes[tag] ?? 'other';
  return `${type}:${type === 'IP' ? formatAddress(content) : content.toString('latin1')}`;
}

const formatAddress = (bytes: Buffer): string =>
  bytes.length === 4 ? bytes.join('.') : canonicalAddress(bytes.toString('hex').replaceAll(/.{4}(?!$)/g, '$&:'));

/**
 * Returns the first name in the request that its node may not use, or undefined if the request can be approved. A node
 * may use only its own name and addresses. Otherwise a kubelet could impersonate the API server.
 */
export function findUnexpectedName(request: ServingRequest, nodes: readonly NodeIdentity[]): string | undefined {
  if (request.altNames.length === 0) return '(none)';
  const allowed = nodes.filter(({ name }) => name === request.node).flatMap(listOwnNames);
  // Any other type, such as `URI:`, keeps its prefix and so matches nothing.
  const requested = request.altNames.map((altName) => altName.replace(/^(?:DNS|IP):/, ''));
  return requested.find((name) => !allowed.includes(name));
}

const listOwnNames = ({ name, address, ipv6Address }: NodeIdentity): readonly string[] =>
  ipv6Address === undefined ? [name, address] : [name, address, canonicalAddress(ipv6Address)];
