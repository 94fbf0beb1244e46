import { z } from 'zod';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { updateStaticPods } from '../../kube/static-pods/index.ts';
import { defineRole } from '../../lib/index.ts';

const staticPodsVars = z.strictObject({
  staticPods: clusterShape.staticPods,
  endpoint: clusterShape.endpoint,
  endpointPort: clusterShape.endpointPort,
  endpointMode: clusterShape.endpointMode,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  nodesWithoutEndpointPod: z
    .array(z.string())
    .default([])
    .describe('nodes whose vars have no pod that can serve the endpoint'),
});

/**
 * Writes, changes and removes the static pods of the vars. A host that has not joined gets them from the roles kubeadm-init
 * and kubeadm-join. Run it on one control-plane node at a time.
 */
export const staticPods = defineRole({ name: 'static-pods', vars: staticPodsVars, run: updateStaticPods });
