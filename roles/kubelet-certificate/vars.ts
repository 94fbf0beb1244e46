import { z } from 'zod';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

export const kubeletCertificateVars = z.strictObject({
  endpoint: clusterShape.endpoint,
  endpointPort: clusterShape.endpointPort,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

export type KubeletCertificateVars = z.output<typeof kubeletCertificateVars>;
