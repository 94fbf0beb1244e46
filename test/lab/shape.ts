import { z } from 'zod';
import {
  addressOn,
  type ContainerName,
  containerNames,
  groups,
  ipv6Address,
  network,
  routedNetwork,
} from './layout.ts';

/** The description of a cluster on some of the lab's hosts. variants/shape.ts turns it into an inventory. */

const names = z.array(z.enum(containerNames)).readonly();
const vars = z.record(z.string(), z.unknown());

export const shapeSchema = z.strictObject({
  controlPlane: names,
  workers: names.optional(),
  /** The nodes that also run an external etcd. */
  etcd: names.optional(),
  /** The hosts in the second subnet. */
  routed: names.optional(),
  /** The hosts whose address `changeAddress` has raised by 7. */
  moved: names.optional(),
  /** The hosts whose IPv6 address the test has raised likewise. */
  movedIpv6: names.optional(),
  leaving: names.optional(),
  /** Whether the inventory has the hosts' IPv6 addresses. */
  ipv6: z.boolean().optional(),
  /** The inventory names the hosts in this domain instead of giving their addresses. The test makes the names resolve. */
  domain: z.string().optional(),
  /** Top-level vars other than those in overrides.ts. */
  vars: vars.optional(),
  hostVars: z.partialRecord(z.enum(containerNames), vars).optional(),
});

export type Shape = z.infer<typeof shapeSchema>;

/** The cluster of the quick start, which has a control-plane node and a worker in the second subnet. */
export const quickStart = { ...groups, routed: ['mn03', 'wn02'] } as const satisfies Shape;

/** For a shape with `ipv6`. */
export const dualStackVars = {
  cluster: { podSubnet: ['10.244.0.0/16', 'fd00:10:244::/56'], serviceSubnet: ['10.96.0.0/16', 'fd00:10:96::/112'] },
};

export const hostsOf = ({ controlPlane, workers = [] }: Shape): readonly ContainerName[] => [
  ...new Set([...controlPlane, ...workers]),
];

export const addressIn = ({ routed = [], moved = [] }: Shape, name: ContainerName): string =>
  addressOn(routed.includes(name) ? routedNetwork : network, name).replace(
    /\d+$/,
    (last) => `${Number(last) + (moved.includes(name) ? 7 : 0)}`,
  );

export const ipv6AddressIn = (shape: Shape, name: ContainerName): string =>
  ipv6Address(addressIn({ ...shape, moved: shape.movedIpv6 }, name));
