import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { clusterShape } from '../../lib/kubernetes/internal.ts';
import { drainSettings } from '../node-drained/index.ts';

export const upgradePreflightVars = z.strictObject({
  ...clusterShape,
  deleteUnmanagedPods: drainSettings.shape.deleteUnmanagedPods,
  evenAlone: drainSettings.shape.evenAlone,
  containerd: fields.version('1.7.2').describe('target containerd version'),
});

export type UpgradePreflightVars = z.output<typeof upgradePreflightVars>;
