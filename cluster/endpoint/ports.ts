import { definePort, type Port, virtualIpPorts } from '../../kube/ports.ts';
import type { ClusterHost } from '../topology.ts';
import { type getBalancer, getEndpoint, sharesApiPort } from './index.ts';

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
