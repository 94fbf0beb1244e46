import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

export const kubeconfigSettings = z.strictObject({
  users: z
    .array(fields.userName)
    .default(['root'])
    .describe('users of the control planes who get ~/.kube/config; whoever has this file is cluster admin'),
});

export const kubeconfigVars = kubeconfigSettings.extend({ controlPlaneGroup: clusterShape.controlPlaneGroup });
