// The public API of 'konverge/kubernetes', for roles that call the Kubernetes API: docs/reference/api.md.

export * from '../compat/exports/kubernetes.ts';
export { type ControlPlaneAccess, findHealthyControlPlane, hostApiServer } from './control-planes.ts';
export { type ApiServer, defineKubectl } from './kubectl.ts';
export { adminConf } from './paths.ts';
export { waitForCrds, waitForNodesReady, waitForRollout } from './waits.ts';
