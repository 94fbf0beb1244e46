import { z } from 'zod';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

export const kubeletConfigVars = z.strictObject({
  kubelet: clusterShape.kubelet,
  kubeletExtraArgs: clusterShape.kubeletExtraArgs,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});
