import { z } from 'zod';
import { clusterShape } from '../../lib/kubernetes/internal.ts';
import { kubePackagesVars } from '../kube-packages/index.ts';

export const kubeletUpgradeVars = z.strictObject({
  ...kubePackagesVars.omit({ upgrade: true }).shape,
  ignorePreflightErrors: clusterShape.ignorePreflightErrors,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

export type KubeletUpgradeVars = z.output<typeof kubeletUpgradeVars>;
