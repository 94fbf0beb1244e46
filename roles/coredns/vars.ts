import { isIPv4, isIPv6 } from 'node:net';
import { z } from 'zod';
import { corednsOnePerNode, corednsResources } from '../../kube/kubeadm/pod-settings.ts';
import { fields } from '../../lib/index.ts';

/** Returns the address of `ADDRESS`, `IPV4:PORT` or `[IPV6]:PORT`, or undefined for any other text. */
export function nameServerAddress(server: string): string | undefined {
  if (isIPv4(server) || (isIPv6(server) && !server.includes('%'))) return server;
  const [, v4, v6, port] = /^(?:([\d.]+)|\[([\da-f:.]+)\]):([1-9]\d{0,4})$/i.exec(server) ?? [];
  if (port === undefined || Number(port) > 65_535) return undefined;
  return isIPv4(v4 ?? '') || isIPv6(v6 ?? '') ? (v4 ?? v6) : undefined;
}

const nameServer = z.string().refine((server) => nameServerAddress(server) !== undefined, {
  error: 'is not the IP address of a name server',
  params: { fix: 'write an address with an optional port, such as 9.9.9.9, 10.0.0.2:5353 or "[fd00::53]:5353"' },
});

// CoreDNS does not start with more than 15: plugin/forward.
const nameServers = z.array(nameServer).max(15);

const duration = fields.pattern(/^(?:\d{1,6}(?:\.\d{1,3})?(?:ms|s|m|h)){1,4}$/, 'is not a duration', '10s');
const count = z.int().min(0).max(2_147_483_647);

/** @see https://coredns.io/plugins/forward/ */
const forwardOptions = z.strictObject({
  policy: z.enum(['random', 'round_robin', 'sequential']).optional().describe('order in which the upstreams are asked'),
  preferUdp: z.boolean().optional().describe('try UDP first, even for a query that came over TCP'),
  forceTcp: z.boolean().optional().describe('always use TCP; overrides preferUdp'),
  maxConcurrent: count.optional().describe('concurrent queries above which CoreDNS refuses more; 0 for no limit'),
  maxFails: count.optional().describe('failed health checks after which an upstream is down; 0 for no checks'),
  healthCheck: duration.optional().describe('interval of the health checks of a failing upstream'),
  expire: duration.optional().describe('time after which a cached connection is closed'),
  tlsServername: fields.dnsName.optional().describe('name in the certificate of the upstreams; turns on DNS over TLS'),
});

const settings = z.strictObject({
  upstreams: nameServers
    .default([])
    .describe(
      "name servers for names outside the cluster, as ADDRESS or ADDRESS:PORT; default: those of the pod's node",
    ),
  stubDomains: z
    .record(fields.dnsName, nameServers.min(1))
    .default({})
    .describe('name servers by domain, such as { corp.example: [10.0.0.53] }'),
  forward: forwardOptions.optional().describe('options of the forward plugin for names outside the cluster'),
  resources: corednsResources,
  onePerNode: corednsOnePerNode,
});

export type CorednsSettings = z.output<typeof settings>;

/** CoreDNS would ask the name servers of the node without TLS. */
export const lacksTlsUpstreams = ({ upstreams, forward }: CorednsSettings): boolean =>
  forward?.tlsServername !== undefined && upstreams.length === 0;

export const tlsUpstreamsFix = 'set upstreams to the addresses of that name server';

export const corednsSettings = settings.refine((vars) => !lacksTlsUpstreams(vars), {
  path: ['forward', 'tlsServername'],
  error: 'needs upstreams',
  params: { fix: tlsUpstreamsFix },
});
