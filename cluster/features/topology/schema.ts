import { z } from 'zod';
import { clusterShape } from '../../../kube/kubeadm/settings.ts';
import { clusterSubnet, defaultPodSubnet, defaultServiceSubnet } from '../../../kube/subnet.ts';
import { derivedNetworks, hostNetworks } from '../../../lib/internal.ts';
import { endpoint } from '../endpoint/schema.ts';

/** The identity of a cluster. It is the same on every host and must not change once the cluster exists. */
export const cluster = z.strictObject({
  name: clusterShape.clusterName.describe('name of the cluster in kubeconfigs'),
  nodeNetwork: hostNetworks
    .default(derivedNetworks)
    .describe(
      "the network of the hosts, or a list of them, which the firewall trusts; auto: only the hosts' addresses",
    ),
  podSubnet: clusterSubnet
    .default(defaultPodSubnet)
    .describe('CIDR for pod addresses, or [IPv4, IPv6] for dual stack; must not overlap with other networks'),
  serviceSubnet: clusterSubnet
    .default(defaultServiceSubnet)
    .describe(
      'CIDR for Service addresses, /12 to /28, or [IPv4, IPv6 of /108 to /124]; must not overlap with other networks',
    ),
  dnsDomain: clusterShape.dnsDomain,
  endpoint,
  certSANs: clusterShape.certSANs.describe(
    'extra names and addresses for the API server certificate; the endpoint and the control-plane nodes are always included',
  ),
  apiPort: clusterShape.apiPort.describe('port of the API server on each control-plane node'),
  etcd: z
    .enum(['stacked', 'external'])
    .default('stacked')
    .describe(
      'stacked: one member on each control-plane node; external: a systemd service on the hosts of the group etcd',
    ),
});
