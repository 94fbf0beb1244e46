// The DNS names and IP addresses of a certificate, in one spelling each.

import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { domainToASCII } from 'node:url';
import { badInput } from '../../lib/index.ts';

/** A name that ends in a number is a mistyped address. */
const dnsName = /^(?:\*\.)?(?:\w[\w-]{0,62}\.)*(?!\d+$)\w[\w-]{0,62}$/;

/** Returns a name in lowercase ASCII, or an address in its shortest form. Anything else gives undefined. */
function normalizeName(name: string): string | undefined {
  if (isIP(name) === 4) return name;
  if (isIP(name) === 6) return URL.parse(`http://[${name}]`)?.hostname.slice(1, -1);

  // domainToASCII would drop white space and a path, and encode symbols.
  const ascii = /^[\p{L}\p{M}\d_*.-]+$/u.test(name) ? domainToASCII(name) : '';
  return ascii.length <= 253 && dnsName.test(ascii) ? ascii : undefined;
}

/** Returns the distinct names in the given order. @throws BadInput */
export function checkNames(title: string, names: readonly string[]): readonly string[] {
  const fix = "list DNS names or IP addresses, such as ['shop.example.com']";
  if (!Array.isArray(names) || names.length === 0) throw badInput(`${title}: it has no list of names`, { fix });

  const normalized = names.map((name: string) => {
    const result = typeof name === 'string' ? normalizeName(name) : undefined;
    if (result === undefined) throw badInput(`${title}: ${JSON.stringify(name)} is not a valid name`, { fix });
    return result;
  });
  return [...new Set(normalized)];
}

/** Lists the subject alternative names. One that is neither a DNS name nor an address keeps its type: `email:…`. */
export const namesOf = ({ subjectAltName = '' }: X509Certificate): readonly string[] =>
  subjectAltName
    .split(', ')
    .filter((entry) => entry !== '')
    .map((entry) => normalizeName(entry.replace(/^(?:DNS|IP Address):/, '')) ?? entry);

/** Formats names as a set, for comparison and display. */
export const formatNames = (names: readonly string[]): string => names.toSorted().join(', ');

/** Clients ignore the common name, which holds at most 64 characters (RFC 5280). */
export const commonName = (names: readonly string[]): string => names[0]?.slice(0, 64) ?? '';
