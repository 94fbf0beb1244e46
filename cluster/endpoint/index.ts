// The only module that interprets `cluster.endpoint`.

import { isIPv4 } from 'node:net';
import type { EndpointMode } from '../../kube/kubeadm/settings.ts';
import type { ClusterVars } from '../schema/index.ts';
import { type ClusterHost, isControlPlane, isNode } from '../topology.ts';
import { type Cluster, getEndpoint } from './address.ts';

export { type Endpoint, getEndpoint, nodeLocalAddress } from './address.ts';

type Conflict = readonly [key: keyof Cluster['endpoint'], message: string, fix: string];

/** Returns the settings that contradict each other. */
export function findModeConflicts({ endpoint: { vip, host = '', name = host } }: Cluster): readonly Conflict[] {
  if (host === '') return [];
  if (vip !== '') {
    const fix = 'keep vip if keepalived should hold the address, or host if you have a load balancer';
    return [['host', 'cannot be set together with vip', fix]];
  }
  if (name === host || isIPv4(host)) return [];
  const fix = `set host to the address of the load balancer; or remove name; or make ${name} an alias of ${host} in DNS and set host: ${name}`;
  return [['name', `/etc/hosts cannot map ${name} to the name ${host}`, fix]];
}

/** Whether nodes reach the endpoint by a name, which can be pointed at another load balancer. */
export const hasEndpointName = (cluster: Cluster): boolean => !isIPv4(getEndpoint(cluster).host);

/** Returns the mode of the haproxy that konverge runs on a host, or undefined if it runs none there. */
export function getBalancer(host: ClusterHost): Exclude<EndpointMode, 'external'> | undefined {
  const { mode } = getEndpoint(host.vars.cluster);
  if (mode === 'virtual-ip') return isControlPlane(host) ? mode : undefined;
  return mode === 'node-local' && isNode(host) ? mode : undefined;
}

/**
 * Whether the endpoint has the port of the API servers. haproxy then listens on the endpoint's address only, and both
 * set SO_REUSEPORT: the kernel prefers the listener with the specific address.
 */
export const sharesApiPort = ({ endpoint, apiPort }: Pick<ClusterVars['cluster'], 'endpoint' | 'apiPort'>): boolean =>
  endpoint.port === apiPort;

/** With the grace period of the watches, this stays below the 30 s after which the kubelet kills the API server. */
export const shutdownDelayFlags = { 'shutdown-delay-duration': '20s' };

/** Returns the flags that the endpoint needs on every API server. */
export function getApiServerFlags(cluster: ClusterVars['cluster']): Readonly<Record<string, string>> {
  return {
    // Otherwise a stopping API server waits for its watches until it is killed, and never flushes its audit log.
    'shutdown-watch-termination-grace-period': '5s',
    // Also behind an external load balancer, so that haproxy can start when the mode changes.
    ...(sharesApiPort(cluster) && { 'permit-port-sharing': 'true' }),
    // konverge cannot drain a backend of another load balancer, so the API server fails /readyz while it still serves.
    ...(getEndpoint(cluster).mode === 'external' && shutdownDelayFlags),
  };
}

/** Returns the preflight checks of kubeadm that konverge's own haproxy would fail. */
export const getIgnoredKubeadmChecks = (cluster: ClusterVars['cluster']): readonly string[] =>
  sharesApiPort(cluster) && getEndpoint(cluster).mode !== 'external' ? [`Port-${cluster.apiPort}`] : [];

/** Lists the distinct names and addresses of the endpoint that a client can use, the load balancer's first. */
export function listEndpointHosts(cluster: Cluster): readonly string[] {
  const { balancerHost, host } = getEndpoint(cluster);
  return [...new Set([balancerHost ?? host, host])];
}

/** Returns the URL of the API for a client outside the cluster, which may have neither the endpoint's name nor a haproxy. */
export function getExternalUrl(cluster: ClusterVars['cluster'], controlPlane: Pick<ClusterHost, 'address'>): string {
  const { balancerHost, port } = getEndpoint(cluster);
  return `https://${balancerHost === undefined ? `${controlPlane.address}:${cluster.apiPort}` : `${balancerHost}:${port}`}`;
}
