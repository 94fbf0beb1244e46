import { z } from 'zod';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { fields } from '../../lib/index.ts';
import { hostnameVars } from '../hostname/index.ts';

export const endpointChangeVars = z.strictObject({
  step: z.enum(['switch', 'release-vip']).describe('the step to run; use one play for each, in this order'),
  mode: clusterShape.endpointMode.unwrap().describe('what serves the endpoint from now on'),
  name: fields.dnsName.describe('name of the endpoint'),
  port: fields.port.describe('port of the endpoint'),
  address: fields.address.optional().describe('address of the name in /etc/hosts; default: DNS resolves the name'),
  ipv6: hostnameVars.shape.ipv6,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
});

export type EndpointChangeVars = z.output<typeof endpointChangeVars>;
