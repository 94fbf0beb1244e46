import { z } from 'zod';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

export const kubeletServingVars = z.strictObject({
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
  nodes: z
    .array(z.strictObject({ name: z.string(), address: z.string() }))
    .describe('whose requests are granted, for this name and this address alone'),
});
