// Separate from index.ts, because the schema of the vars depends on the network plugins, which need the endpoint.

import { isIPv4 } from 'node:net';
import type { z } from 'zod';
import type { EndpointMode } from '../../kube/kubeadm/settings.ts';
import type { endpoint } from '../schema/endpoint.ts';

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
