import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

export const drainSettings = z.strictObject({
  seconds: fields.seconds.default(600).describe('how long PodDisruptionBudgets and slow pods are waited for'),
  evenAlone: z
    .boolean()
    .default(false)
    .describe('also pods that nothing would make anew elsewhere; else they are a reason to stop'),
});

export const nodeDrainedVars = drainSettings.extend({
  version: clusterShape.version.describe('what the kubelet is to run'),
  containerd: fields.version('1.7.2').describe('version that containerd is to have'),
  runc: fields.version('1.1.12').describe('version that runc is to have'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

export type NodeDrainedVars = z.output<typeof nodeDrainedVars>;
