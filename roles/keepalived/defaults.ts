import { listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { defaultControlPlaneGroup } from '../../kube/kubeadm/settings.ts';
import type { HostView } from '../../lib/index.ts';
import { defaultPriority, type KeepalivedVars, keepalivedVars } from './vars.ts';

export const keepalivedInput = keepalivedVars.extend({
  members: keepalivedVars.shape.members
    .optional()
    .describe(
      'all hosts that can hold the VIP, each with a different priority; default: the group controlPlane, from 100 down',
    ),
});

export const defaultMembers = (inventory: readonly HostView[]): KeepalivedVars['members'] =>
  listControlPlanes(inventory, defaultControlPlaneGroup).map(({ name, address }, index) => ({
    name,
    address,
    priority: defaultPriority(index),
  }));
