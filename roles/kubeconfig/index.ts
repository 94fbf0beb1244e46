import { defineRole } from '../../lib/index.ts';
import { checkHostInGroup } from '../../lib/kubernetes/internal.ts';
import { userKubeconfig } from './user-kubeconfig.ts';
import { kubeconfigVars } from './vars.ts';

/** Afterwards each of the users has admin.conf as ~/.kube/config on this control plane. */
export const kubeconfig = defineRole({
  name: 'kubeconfig',
  vars: kubeconfigVars,
  refuse: ({ controlPlaneGroup }, host) => checkHostInGroup(controlPlaneGroup, host),
  async run({ ensure }, { users }) {
    await ensure(...users.map((user) => userKubeconfig(user)));
  },
});

export { kubeconfigSettings, kubeconfigVars } from './vars.ts';
