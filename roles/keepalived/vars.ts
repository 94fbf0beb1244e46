import { z } from 'zod';
import { fields, secretString } from '../../lib/index.ts';

const { seconds } = fields;
const priority = z.int().min(1).max(254);

export const keepalivedSettings = z.strictObject({
  interface: z.string().min(1).optional().describe("default: the interface that has the host's address"),
  virtualRouterId: z.int().min(1).max(255).default(51).describe('must be unique in the network segment'),
  // Must be negative, so that a failing check lowers the priority.
  weight: z
    .int()
    .min(-253)
    .max(-1)
    .default(-60)
    .describe('added to the priority while haproxy is down; its magnitude must exceed the spread of the priorities'),
  authPass: secretString({ max: 8 })
    .optional()
    .describe('VRRP password of up to 8 characters, sent in clear text; default: no authentication'),
  interval: seconds.default(3).describe('seconds between haproxy checks'),
  fall: z.int().min(1).default(3).describe('consecutive failed checks before haproxy counts as down'),
  rise: z.int().min(1).default(2).describe('consecutive successful checks before haproxy counts as up'),
  unicast: z
    .boolean()
    .default(true)
    .describe('send VRRP by unicast to the other members, because many networks drop multicast'),
});

/** A host var. The playbook passes the priorities of all members to the role. */
export const keepalivedPriority = priority
  .optional()
  .describe(
    'VRRP priority, set per host in hosts.ts; default: 100 for the first control-plane node, then 99, 98 and so on',
  );

/** Returns the priority of the member at this position in the inventory. */
export const defaultPriority = (index: number): number => Math.max(1, 100 - index);

export const keepalivedVars = keepalivedSettings.extend({
  vip: fields.address.describe('virtual IP; an unused address in the network of the hosts'),
  members: z
    .array(z.strictObject({ name: z.string(), address: fields.address, priority }))
    .min(1)
    .describe('all hosts that can hold the VIP, including this one, each with a different priority'),
  livenessUrl: z.url().default('http://127.0.0.1:8404/alive').describe('URL that returns 200 while haproxy is running'),
});

export type KeepalivedVars = z.output<typeof keepalivedVars>;
