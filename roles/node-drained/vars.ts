import { z } from 'zod';
import { rollingDrainShape } from '../../kube/drain/options.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { fields } from '../../lib/index.ts';

export const drainSettings = z.strictObject({
  seconds: fields.seconds
    .default(600)
    .describe('how long to wait for PodDisruptionBudgets, terminating pods and running jobs, in seconds'),
  deleteUnmanagedPods: z
    .boolean()
    .default(false)
    .describe('also delete pods that have no controller; otherwise they block the drain'),
});

export const nodeDrainedVars = drainSettings.extend({
  version: clusterShape.version.describe('target kubelet version'),
  containerd: fields.version('1.7.2').describe('target containerd version'),
  runc: fields.version('1.1.12').describe('target runc version'),
  ...rollingDrainShape,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});
