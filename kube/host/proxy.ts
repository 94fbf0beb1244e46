import { isIP } from 'node:net';
import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { canonicalAddress, networkContains } from '../../lib/internal.ts';

/** Needs no quoting in a unit file, .curlrc or apt.conf. */
export const proxyException = fields.pattern(
  /^[\w.*:/[\]-]+$/,
  'is not a valid name, address or network',
  '.example.internal',
);

export const proxySchema = z.strictObject({
  http: fields.baseUrl,
  https: fields.baseUrl,
  except: z.array(proxyException).describe('host names, .domains, addresses and networks that bypass the proxy'),
});

export type Proxy = z.output<typeof proxySchema>;

/**
 * Matches as golang.org/x/net/http/httpproxy does: `*`, addresses, CIDRs and domains. Names are not resolved. Without
 * `port`, an entry for any port counts.
 */
export function matchesException(except: readonly string[], host: string, port?: string): boolean {
  return except.some((text) => {
    const entry = text.trim().toLowerCase();
    if (entry === '*' || networkContains(entry, host)) return true;
    const [, bracketed, plain, entryPort] = /^(?:\[(.+)\]|([^:]+)):(\d+)$/.exec(entry) ?? [];
    if (port !== undefined && entryPort !== undefined && entryPort !== port) return false;
    const target = bracketed ?? plain ?? entry;
    if (isIP(host) !== 0) return canonicalAddress(target) === canonicalAddress(host);
    return target !== '' && (target === host || host.endsWith(target.replace(/^(?:\*?\.)?/, '.')));
  });
}

/** Lists the hosts of those HTTP URLs that bypass the proxy. */
export function listDirectHosts(except: readonly string[], urls: readonly string[]): readonly string[] {
  const hosts = urls
    .filter((url) => /^https?:/i.test(url) && URL.canParse(url))
    .flatMap((url) => {
      const { hostname, port, protocol } = new URL(url);
      const host = hostname.replaceAll(/[[\]]/g, '');
      return matchesException(except, host, port || (protocol === 'https:' ? '443' : '80')) ? [host] : [];
    });
  return [...new Set(hosts)];
}
