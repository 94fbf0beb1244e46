import { z } from 'zod';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

export const kubeProxyConfigVars = z.strictObject({
  kubeProxy: clusterShape.kubeProxy,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});
