import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { extensible } from './extensible.ts';

/** An empty string removes the value of an earlier vars file. */
const none = z.literal('');

const defaultPort = (vip: string): number => (vip === '' ? 6443 : 8443);

/** How nodes reach the API. Only cluster/endpoint interprets these values. */
export const endpoint = extensible(
  z.strictObject({
    vip: fields.address
      .or(none)
      .default('')
      .describe('virtual IP that keepalived moves between the control-plane nodes; an unused address in their subnet'),
    host: fields.addressOrName
      .or(none)
      .optional()
      .describe('address or DNS name of your own load balancer; without vip and host, every node runs haproxy'),
    port: fields.port.optional().describe('port of the endpoint; default: 8443 with vip, otherwise 6443'),
    name: fields.dnsName
      .optional()
      .describe(
        'name of the endpoint in /etc/hosts, certificates and kubeconfigs; default: vip, host, or k8s-api.internal without them',
      ),
  }),
  (object) =>
    object
      .transform((settings) => ({ ...settings, port: settings.port ?? defaultPort(settings.vip) }))
      .prefault({})
      .describe('how nodes reach the API: a virtual IP, an external load balancer, or haproxy on every node'),
);
