// The public API of 'konverge/kubernetes', for roles that call the Kubernetes API: docs/reference/api.md.

import '../lib/core/setup.ts';

export { type ApiServer, defineKubectl } from '../kube/api/kubectl.ts';
export { waitForCrds, waitForNodesReady, waitForRollout } from '../kube/api/waits.ts';
export { type ControlPlaneAccess, findHealthyControlPlane, hostApiServer } from '../kube/control-plane/nodes.ts';
export { adminConf } from '../kube/paths.ts';
