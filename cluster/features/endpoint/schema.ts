import { isIPv4 } from 'node:net';
import { z } from 'zod';
import type { EndpointMode } from '../../../kube/kubeadm/settings.ts';
import { fields } from '../../../lib/index.ts';

/** An empty string removes the value of an earlier vars file. */
const none = z.literal('');

const defaultPort = (vip: string): number => (vip === '' ? 6443 : 8443);

/** How nodes reach the API. Only this feature interprets these values. */
export const endpoint = z
  .strictObject({
    vip: fields.address
      .or(none)
      .default('')
      .describe('virtual IP that keepalived moves between the control-plane nodes; an unused address in their subnet'),
    host: fields.addressOrName
      .or(none)
      .optional()
      .describe('address or DNS name of your own load balancer; without vip and host, every node runs haproxy'),
    port: fields.port.optional().describe('port of the endpoint; default: 8443 with vip, otherwise 6443'),
    localhost: z
      .boolean()
      .optional()
      .describe('without vip and host: workers also serve the API at 127.0.0.1 and apiPort, as control-plane nodes do'),
    name: fields.dnsName
      .optional()
      .describe(
        'name of the endpoint in /etc/hosts, certificates and kubeconfigs; default: vip, host, or k8s-api.internal without them',
      ),
  })
  .transform((settings) => ({ ...settings, port: settings.port ?? defaultPort(settings.vip) }))
  .prefault({})
  .describe('how nodes reach the API: a virtual IP, an external load balancer, or haproxy on every node');

export interface Cluster {
  readonly endpoint: z.output<typeof endpoint>;
}

/** How nodes reach the API. */
export interface Endpoint {
  readonly mode: EndpointMode;
  /** With `port`, kubeadm's `controlPlaneEndpoint`. Every kubeconfig has both, so they never change. */
  readonly host: string;
  readonly port: number;
  readonly vip: string | undefined;
  /** The address that /etc/hosts maps `host` to. Undefined if `host` is an address or is resolved by DNS. */
  readonly hostsAddress: string | undefined;
  /** Where clients outside the cluster reach the load balancer. Undefined in node-local mode. */
  readonly balancerHost: string | undefined;
}

const defaultName = 'k8s-api.internal';

/** The address of node-local haproxy. An API server connects to itself at 127.0.0.1, possibly on the same port. */
export const nodeLocalAddress = '127.0.0.10';

export function getEndpoint({ endpoint: { vip, host = '', name, port } }: Cluster): Endpoint {
  if (vip !== '')
    return { mode: 'virtual-ip', host: name ?? vip, port, vip, hostsAddress: name && vip, balancerHost: vip };
  const common = { port, vip: undefined };
  if (host === '') {
    const local = { host: name ?? defaultName, hostsAddress: nodeLocalAddress, balancerHost: undefined };
    return { mode: 'node-local', ...common, ...local };
  }
  const hostsAddress = name !== undefined && isIPv4(host) ? host : undefined;
  return { mode: 'external', ...common, host: name ?? host, hostsAddress, balancerHost: host };
}
