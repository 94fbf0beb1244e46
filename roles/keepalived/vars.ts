import { z } from 'zod';
import { fields, secretString } from '../../lib/index.ts';

const { seconds } = fields;
const priority = z.int().min(1).max(254);

export const keepalivedSettings = z.strictObject({
  interface: z.string().min(1).optional().describe("default: the one that holds the host's address"),
  virtualRouterId: z.int().min(1).max(255).default(51).describe('unique in the network segment'),
  // A weight above 0 would make the healthiest host the one that gives the address away last.
  weight: z
    .int()
    .min(-253)
    .max(-1)
    .default(-60)
    .describe('added to the priority while haproxy does not answer; larger than the whole spread of priorities'),
  authPass: secretString({ max: 8 })
    .optional()
    .describe('VRRP password, 8 characters at most; without it there is none. It crosses the network in clear text'),
  interval: seconds.default(3).describe('seconds between two checks of haproxy'),
  fall: z.int().min(1).default(3).describe('failures in a row until the host counts as failing'),
  rise: z.int().min(1).default(2).describe('successes in a row until it is well again'),
  unicast: z.boolean().default(true).describe('VRRP to the other control planes only; many networks drop multicast'),
});

/** Of one host, said in hosts.ts; the playbook gives the role those of all. */
export const keepalivedPriority = priority
  .optional()
  .describe('of one host, given in hosts.ts. Default: 100 for the first control plane, 99, 98 … for the others');

export const keepalivedVars = keepalivedSettings.extend({
  vip: fields.address.describe('the virtual address; free, and in the network of the hosts'),
  members: z
    .array(z.strictObject({ name: z.string(), address: fields.address, priority }))
    .min(1)
    .describe('every host that may hold the address, this one included; priorities differ'),
  livenessUrl: z.url().default('http://127.0.0.1:8404/alive').describe('answers with 200 while haproxy lives'),
});

export type KeepalivedVars = z.output<typeof keepalivedVars>;
