import { z } from 'zod';
import { listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { defaultControlPlaneGroup } from '../../kube/kubeadm/settings.ts';
import { type Diagnostic, fields, type HostView, reveal, secretString } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';

const { seconds } = fields;
const priority = z.int().min(1).max(254);

/** The section `keepalived` of a cluster's vars. */
export const keepalivedSettings = z.strictObject({
  /** The interface of the VIP. Default: the one with the host's address, on which VRRP always runs. */
  interface: z
    .string()
    .min(1)
    .optional()
    .describe("interface of the VIP; default: the one that has the host's address"),
  /** Unique in the network segment. Default: 51. */
  virtualRouterId: z.int().min(1).max(255).default(51).describe('must be unique in the network segment'),
  /** Added to the priority while the check fails. Default: -60. */
  weight: z
    .int()
    .min(-253)
    .max(-1)
    .default(-60)
    .describe('added to the priority while haproxy is down; its magnitude must exceed the spread of the priorities'),
  /** The VRRP password, of up to 8 characters. */
  authPass: secretString({ max: 8 })
    .optional()
    .describe('VRRP password of up to 8 characters, sent in clear text; default: no authentication'),
  /** Seconds between checks of `livenessUrl`. Default: 3. */
  interval: seconds.default(3).describe('seconds between haproxy checks'),
  fall: z.int().min(1).default(3).describe('consecutive failed checks before haproxy counts as down'),
  rise: z.int().min(1).default(2).describe('consecutive successful checks before haproxy counts as up'),
  /** `false` sends VRRP by multicast. */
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

const memberList = z.array(z.strictObject({ name: z.string(), address: fields.address, priority })).min(1);

export const keepalivedVars = keepalivedSettings.extend({
  /** An unused IPv4 address in the network of `interface`. */
  vip: fields.address.describe('virtual IP; an unused address in the network of the hosts'),
  /** All hosts that can hold the VIP. Default: the group controlPlane. */
  members: memberList
    .optional()
    .describe(
      'all hosts that can hold the VIP, each with a different priority; default: the group controlPlane, from 100 down',
    ),
  /** A host gives up the VIP while this URL fails. Default: that of the role haproxy. */
  livenessUrl: z.url().default('http://127.0.0.1:8404/alive').describe('URL that returns 200 while haproxy is running'),
  ...takeOverShape,
});

type KeepalivedVars = z.output<typeof keepalivedVars>;
type Members = z.output<typeof memberList>;

export const defaultMembers = (inventory: readonly HostView[]): Members =>
  listControlPlanes(inventory, defaultControlPlaneGroup).map(({ name, address }, index) => ({
    name,
    address,
    priority: defaultPriority(index),
  }));

/** Rejects settings that would prevent a failover, or that keepalived would silently misread. */
export function checkVars(vars: KeepalivedVars, host: HostView, inventory: readonly HostView[]): readonly Diagnostic[] {
  const { members = defaultMembers(inventory), vip, weight, authPass } = vars;
  const priorities = members.map((member) => member.priority);
  const spread = Math.max(...priorities) - Math.min(...priorities);

  return [
    ...problemIf(!members.some(({ name }) => name === host.name), {
      message: `${host.name} is not among the members`,
      fix: 'list every host that runs this role in members, which defaults to the group controlPlane',
    }),
    ...problemIf(new Set(priorities).size < priorities.length, {
      message: `priorities are not unique: ${priorities.join(', ')}`,
      fix: 'give each member a different priority',
    }),
    ...members.flatMap(({ name, address }) =>
      problemIf(address === vip, { message: `the VIP ${vip} is the address of ${name}`, fix: 'use an unused address' }),
    ),
    // In keepalived.conf, `!` and `#` start a comment and a space ends the value, which would truncate the password.
    ...problemIf(authPass !== undefined && !/^[\w.+=@%/-]+$/.test(reveal(authPass)), {
      message: 'authPass contains a character at which keepalived truncates it',
      fix: 'use letters, digits and . + = @ % / _ -',
    }),
    ...problemIf(members.length > 1 && -weight <= spread, {
      message: `weight ${weight} cannot cause a failover: priorities differ by ${spread}`,
      fix: `set weight to ${-spread - 1} or less`,
    }),
  ];
}
