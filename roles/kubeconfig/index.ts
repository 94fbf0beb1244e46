import { readPlaybookUsers } from '../../kube/certificates/playbook-users.ts';
import { userKubeconfig } from '../../kube/certificates/user-kubeconfig.ts';
import { checkHostInGroup } from '../../kube/control-plane/nodes.ts';
import { defineRole } from '../../lib/index.ts';
import { recordedUsers, removeDroppedUsers, removeLeftoverUsers } from './leftovers.ts';
import { kubeconfigVars } from './vars.ts';

/** Copies admin.conf to ~/.kube/config for each of the users on this control-plane node. */
export const kubeconfig = defineRole({
  name: 'kubeconfig',
  vars: kubeconfigVars,
  refuse: ({ controlPlaneGroup }, host) => checkHostInGroup(controlPlaneGroup, host),
  async run(context, { users, undoDropped }) {
    const ofPlaybook = undoDropped === undefined ? await readPlaybookUsers(context, users) : undefined;
    await context.ensure(ofPlaybook?.recorded ?? recordedUsers(users), ...users.map((user) => userKubeconfig(user)));
    await (ofPlaybook === undefined
      ? removeLeftoverUsers(context, users)
      : removeDroppedUsers(context, users, ofPlaybook));
  },
});
