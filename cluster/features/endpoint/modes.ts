// What the mode of the endpoint means for hosts, API servers and clients.

import { isIPv4 } from 'node:net';
import type { ClusterSettings, EndpointMode } from '../../../kube/kubeadm/settings.ts';
import { definePort, type Port, virtualIpPorts } from '../../../kube/ports.ts';
import { type ClusterHost, isControlPlane, isNode } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { type Cluster, getEndpoint } from './schema.ts';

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

/** Lists the ports of konverge's load balancer on a host. */
export function listBalancerPorts(host: ClusterHost, balancer: ReturnType<typeof getBalancer>): readonly Port[] {
  if (balancer === undefined) return [];
  const { cluster, haproxy } = host.vars;
  const { port } = getEndpoint(cluster);
  if (balancer === 'node-local')
    return [port, haproxy.livenessPort].map((number) => definePort(`${number}/tcp`, 'haproxy'));
  // The API server's entry opens a shared port, and firewalld warns about duplicates.
  return virtualIpPorts({ port, livenessPort: haproxy.livenessPort }, sharesApiPort(cluster) ? 'itself' : 'anyone');
}

/** Builds the vars that locate the API: the shared endpoint, and the port of each node's own API server. */
export function buildEndpointVars({ cluster }: Pick<ClusterVars, 'cluster'>) {
  const { host, port, vip = '' } = getEndpoint(cluster);
  return { endpoint: host, endpointPort: port, ...buildModeVars(cluster), vip, apiPort: cluster.apiPort };
}

/** Builds the var that tells a role how to take an API server out of service. Roles assume a virtual IP without it. */
export function buildModeVars(cluster: ClusterVars['cluster']): Pick<ClusterSettings, 'endpointMode'> {
  const { mode } = getEndpoint(cluster);
  return mode === 'virtual-ip' ? {} : { endpointMode: mode };
}

/** The roles add the endpoint's name and the VIP to the certificate, but not the address of an external load balancer. */
export function listBalancerSans(cluster: ClusterVars['cluster']): readonly string[] {
  const { mode, hostsAddress } = getEndpoint(cluster);
  return mode === 'external' && hostsAddress !== undefined ? [hostsAddress] : [];
}

export const usesVip = (host: ClusterHost): boolean => getBalancer(host) === 'virtual-ip';
