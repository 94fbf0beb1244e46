// Decides which requests for a kubelet serving certificate are approved.

import { expandedAddress } from '../../lib/internal.ts';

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
  /** The subject alternative names, as OpenSSL prints them: `DNS:wn01`, `IP Address:10.0.0.1`. */
  readonly altNames: readonly string[];
}

/** Reads the lines `request NAME NODE ALT_NAME, ALT_NAME…`, and ignores all others. */
export const parseRequests = (output: string): readonly ServingRequest[] =>
  output.split('\n').flatMap((line) => {
    const [, name, node, list = ''] = /^request (\S+) (\S+)(.*)$/s.exec(line) ?? [];
    if (name === undefined || node === undefined) return [];
    const altNames = list.split(',').map((altName) => altName.trim());
    return [{ name, node, altNames: altNames.filter((altName) => altName !== '') }];
  });

/**
 * Returns the first name in the request that its node may not use, or undefined if the request can be approved. A node
 * may use only its own name and addresses. Otherwise a kubelet could impersonate the API server.
 */
export function findUnexpectedName(request: ServingRequest, nodes: readonly NodeIdentity[]): string | undefined {
  if (request.altNames.length === 0) return '(none)';
  const allowed = nodes.filter(({ name }) => name === request.node).flatMap(listOwnNames);
  // Any other type, such as `URI:`, keeps its prefix and so matches nothing.
  const requested = request.altNames.map((altName) => altName.replace(/^(?:DNS|IP Address):/, ''));
  return requested.find((name) => !allowed.includes(name));
}

/** OpenSSL prints an IPv6 address in upper case and without `::`. */
const listOwnNames = ({ name, address, ipv6Address }: NodeIdentity): readonly string[] =>
  ipv6Address === undefined ? [name, address] : [name, address, expandedAddress(ipv6Address).toUpperCase()];
