import { defineRole } from '../../lib/index.ts';
import { checkHostInGroup } from '../../lib/kubernetes/internal.ts';
import { configureControlPlane } from './configure.ts';
import { controlPlaneConfigVars } from './vars.ts';

/**
 * Afterwards this control plane runs with the flags, volumes and certificate names of the vars, and the cluster keeps them for hosts
 * that join and for upgrades. A host that is no control plane yet is left alone. One at a time (`serial: 1`).
 */
export const controlPlaneConfig = defineRole({
  name: 'control-plane-config',
  vars: controlPlaneConfigVars,
  refuse: ({ controlPlaneGroup }, host) => checkHostInGroup(controlPlaneGroup, host),
  run: configureControlPlane,
});

export { controlPlaneConfigVars } from './vars.ts';
