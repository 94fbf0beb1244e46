import { defineRole } from '../../lib/index.ts';
import { checkHostInGroup } from '../../lib/kubernetes/internal.ts';
import { resumeControlPlane, upgradeControlPlane } from './upgrade-control-plane.ts';
import { kubeadmUpgradeVars } from './vars.ts';

/**
 * Two steps. `resume`: what an upgrade that broke off has stopped on this control plane runs again. `upgrade`: everything that kubeadm runs
 * here is at the version, by the word of what runs. One at a time (`serial: 1`); kubeadm of that version and its images are there already.
 * The kubelet is left for later.
 */
export const kubeadmUpgrade = defineRole({
  name: 'kubeadm-upgrade',
  vars: kubeadmUpgradeVars,
  refuse: ({ controlPlaneGroup }, host) => checkHostInGroup(controlPlaneGroup, host),
  run: (context, vars) => (vars.step === 'resume' ? resumeControlPlane : upgradeControlPlane)(context, vars),
});

export { kubeadmUpgradeVars } from './vars.ts';
