import { resolve } from 'node:path';
import { inventory as repository } from '../../../docs/examples/virtual-ip/hosts.ts';
import { hostEntry } from '../host-entry.ts';
import { groups, network } from '../layout.ts';
import { forQuickStart, overrides } from '../overrides.ts';
import { mirroredContainerd } from '../releases.ts';
import { hostsOf } from '../shape.ts';

/** The group_vars of docs/examples/virtual-ip, on the lab's hosts. Pass the Kubernetes version with -e, as the mirror has another patch release. */

export const shape = groups;

const vars = forQuickStart({
  ...overrides,
  versions: { ...overrides.versions, containerd: mirroredContainerd('1.6') },
  cluster: { nodeNetwork: network.subnet, endpoint: { vip: network.vip } },
});

export const inventory = {
  vars: { ...repository.vars, folder: resolve(import.meta.dirname, '../../../docs/examples/virtual-ip/group_vars') },
  hosts: Object.fromEntries(hostsOf(shape).map((name) => [name, { ...hostEntry(name), vars }])),
  groups: shape,
};
