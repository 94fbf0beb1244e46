import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

export const networkReadyVars = z.strictObject({
  workloads: z
    .array(fields.pattern(/^(daemonset|deployment)\/\S+$/, 'is no workload with its kind', 'daemonset/calico-node'))
    .default([])
    .describe('of the network, in kube-system: each is to run everywhere in its latest version'),
  timeout: fields.seconds.default(600).describe('seconds until all this is so'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});
