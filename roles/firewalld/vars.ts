import { z } from 'zod';
import { portSchema } from '../../kube/ports.ts';
import { clusterSubnet } from '../../kube/subnet.ts';
import { fields } from '../../lib/index.ts';
import { hostNetworks, parseNetwork } from '../../lib/internal.ts';

export const firewallMode = z
  .enum(['off', 'rules', 'unmanaged'])
  .describe(
    'off: disable the firewall. rules: run firewalld and open the ports that the cluster needs. unmanaged: leave it as it is',
  );

export const firewalldSettings = z.strictObject({
  /** With `mode: 'rules'`: more ports to open, such as `9100/tcp`. Outside a cluster, use `firewallRule`. */
  extra: z
    .array(fields.portRange)
    .default([])
    .describe('additional ports to open to all sources, such as `9100/tcp` or `5000-5010/udp`'),
});

export const firewalldVars = firewalldSettings.extend({
  /** `off` DISABLES firewalld and ufw. `rules` opens a cluster's ports. `unmanaged` changes nothing. */
  mode: firewallMode.optional().describe(`${firewallMode.description}. Default: off, unless a firewall is active`),
  ports: z
    .array(portSchema)
    .default([])
    .describe('ports that the host listens on; each is opened to the sources that need it'),
  /** The networks of the hosts, or `auto` for their addresses. */
  nodeNetwork: hostNetworks
    .optional()
    .describe(
      'networks of the hosts, to which cluster-internal ports are opened, or `auto` for their addresses; required for `rules`',
    ),
  /** The pod networks, from which all traffic is allowed. */
  podSubnet: clusterSubnet.optional().describe('pod networks, from which all traffic is allowed; required for `rules`'),
  serviceNetworks: z
    .array(
      z.string().refine((text) => parseNetwork(text) !== undefined, {
        error: 'is not a network',
        params: { fix: 'write a network such as 192.168.10.192/27' },
      }),
    )
    .optional()
    .describe('networks of Service addresses that IPVS binds on the host; any source may reach them'),
  trustedGroups: z
    .array(z.string())
    .optional()
    .describe('groups whose addresses `auto` stands for; default: all hosts'),
  trustedAddresses: z
    .array(fields.pattern(/^[\w.:/-]+$/, 'is not an address', '192.168.10.11'))
    .optional()
    .describe('further addresses that `auto` stands for'),
});

export type FirewallVars = z.output<typeof firewalldVars>;
