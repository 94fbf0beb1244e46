import { z } from 'zod';
import { legacyFirewalldVars } from '../../lib/compat/ports.ts';
import { fields } from '../../lib/index.ts';
import { portSchema } from '../../lib/kubernetes/internal.ts';

export const firewallMode = z
  .enum(['off', 'rules'])
  .default('off')
  .describe('off: no firewall runs. rules: firewalld runs, with what the cluster needs open');

export const firewalldSettings = z.strictObject({
  extra: z.array(fields.portRange).default([]).describe('more ports that anyone may ask: `9100/tcp`, `5000-5010/udp`'),
});

export const firewalldVars = firewalldSettings.extend({
  mode: firewallMode,
  ports: z.array(portSchema).default([]).describe('what the host listens on; those that others ask are opened to them'),
  nodeNetwork: fields.network
    .optional()
    .describe('the network of the hosts: what only they ask of each other is open to it; needed for `rules`'),
  podSubnet: fields.network.optional().describe('traffic from these addresses is let through; needed for `rules`'),
  ...legacyFirewalldVars,
});

export type FirewallVars = z.output<typeof firewalldVars>;
