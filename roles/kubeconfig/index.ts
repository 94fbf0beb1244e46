import { userKubeconfig } from '../../kube/certificates/user-kubeconfig.ts';
import { checkHostInGroup } from '../../kube/control-plane/nodes.ts';
import { defineRole } from '../../lib/index.ts';
import { recordedUsers, removeLeftoverUsers } from './leftovers.ts';
import { kubeconfigVars } from './vars.ts';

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
