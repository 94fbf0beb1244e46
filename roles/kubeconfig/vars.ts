import { z } from 'zod';
import { undoDroppedShape } from '../../kube/host/leftovers.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { fields } from '../../lib/index.ts';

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
