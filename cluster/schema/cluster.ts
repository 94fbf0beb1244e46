import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

const { address, dnsName, network } = fields;

const endpoint = z.strictObject({
  vip: address.describe('the virtual address of the API server; free, and inside nodeNetwork'),
  port: clusterShape.endpointPort.describe(
    'where haproxy listens on every control plane; not 6443, the API server has that',
  ),
  name: dnsName
    .optional()
    .describe(
      'a DNS name for the VIP: goes to /etc/hosts, certificates and kubeconfigs. Choose it before the first run',
    ),
});

/** The identity of a cluster: the same on every host, and not to be changed once the cluster exists. */
export const cluster = z.strictObject({
  name: clusterShape.clusterName.describe('as kubeconfigs call it'),
  nodeNetwork: network.describe('the network that holds every host and the VIP'),
  podSubnet: network.describe('addresses of pods; overlaps with nothing'),
  serviceSubnet: network.describe('addresses of services; overlaps with nothing. Mask 12 to 28'),
  dnsDomain: clusterShape.dnsDomain,
  endpoint: endpoint.describe('how everybody reaches the API server'),
  certSANs: clusterShape.certSANs.describe(
    'more names and addresses for the API server certificate; VIP, endpoint name and hosts are in it anyway',
  ),
  apiPort: clusterShape.apiPort.describe('where each API server listens on its own host'),
  etcd: z
    .enum(['stacked', 'external'])
    .default('stacked')
    .describe('stacked: a member on each control plane. external: a service on the hosts of the group etcd'),
});
