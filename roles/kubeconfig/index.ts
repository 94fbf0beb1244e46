import { z } from 'zod';
import { userKubeconfig } from '../../kube/certificates/user-kubeconfig.ts';
import { checkHostInGroup } from '../../kube/control-plane/nodes.ts';
import { undoDroppedShape } from '../../kube/host/leftovers.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { defineRole, fields } from '../../lib/index.ts';
import { recordedUsers, removeLeftoverUsers } from './leftovers.ts';

export const kubeconfigSettings = z.strictObject({
  users: z
    .array(fields.userName)
    .default(['root'])
    .describe('users on the control-plane nodes who get ~/.kube/config, which grants cluster-admin access'),
});

export const kubeconfigVars = kubeconfigSettings.extend({
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  ...undoDroppedShape,
});

/** Copies admin.conf to ~/.kube/config for each of the users on this control-plane node. */
export const kubeconfig = defineRole({
  name: 'kubeconfig',
  vars: kubeconfigVars,
  refuse: ({ controlPlaneGroup }, host) => checkHostInGroup(controlPlaneGroup, host),
  async run(context, { users, undoDropped }) {
    await context.ensure(
      undoDropped !== undefined && recordedUsers(users),
      ...users.map((user) => userKubeconfig(user)),
    );
    if (undoDropped !== undefined) await removeLeftoverUsers(context, users);
  },
});
