import { defineInventory, groupVars, type HostEntry } from 'konverge';
import { checkCluster, clusterVars } from 'konverge/cluster';
import { hostEntry } from '../host-entry.ts';
import type { ContainerName } from '../layout.ts';
import { overridesWithHelm } from '../overrides.ts';
import { addressIn, hostsOf, ipv6AddressIn, shapeSchema } from '../shape.ts';

/** The cluster that LAB_SHAPE describes in JSON. Without it, xn01 is the only machine. */
const shape = shapeSchema.parse(JSON.parse(process.env['LAB_SHAPE'] ?? '{"controlPlane":["xn01"]}'));

function entry(name: ContainerName): HostEntry {
  const address = addressIn(shape, name);
  return {
    ...hostEntry(name),
    address: shape.domain === undefined ? address : `${name}.${shape.domain}`,
    vars: { ...overridesWithHelm, ...shape.vars, ...shape.hostVars?.[name] },
    ...(shape.ipv6 === true ? { ipv6Address: ipv6AddressIn(shape, name) } : {}),
    ...(shape.leaving?.includes(name) === true ? { state: 'leaving' } : {}),
  };
}

const groups: Record<string, readonly string[]> = {
  controlPlane: shape.controlPlane,
  workers: shape.workers ?? [],
  ...(shape.etcd && { etcd: shape.etcd }),
};

export const inventory = defineInventory({
  vars: groupVars('shape_vars', clusterVars, checkCluster),
  hosts: Object.fromEntries(hostsOf(shape).map((name) => [name, entry(name)])),
  groups,
});
