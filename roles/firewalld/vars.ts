import { z } from 'zod';
import { legacyFirewalldVars } from '../../lib/compat/ports.ts';
import { fields } from '../../lib/index.ts';
import { portSchema } from '../../lib/kubernetes/internal.ts';

export const firewallMode = z
  .enum(['off', 'rules'])
  .default('off')
  .describe('off: disable the firewall. rules: run firewalld and open the ports that the cluster needs');

export const firewalldSettings = z.strictObject({
  extra: z
    .array(fields.portRange)
    .default([])
    .describe('additional ports to open to all sources, such as `9100/tcp` or `5000-5010/udp`'),
});

export const firewalldVars = firewalldSettings.extend({
  mode: firewallMode,
  ports: z
    .array(portSchema)
    .default([])
    .describe('ports that the host listens on; each is opened to the sources that need it'),
  nodeNetwork: fields.network
    .optional()
    .describe('network of the hosts, to which cluster-internal ports are opened; required for `rules`'),
  podSubnet: fields.network.optional().describe('pod network, from which all traffic is allowed; required for `rules`'),
  ...legacyFirewalldVars,
});

export type FirewallVars = z.output<typeof firewalldVars>;
