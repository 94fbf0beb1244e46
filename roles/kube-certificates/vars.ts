import { z } from 'zod';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

export const certificatesSettings = z.strictObject({
  days: z
    .int()
    .min(1)
    .max(364)
    .default(364)
    .describe(
      'npx konverge renew renews what has fewer days left; kubeadm gives 365, so 364 means all but those of today',
    ),
});

export const kubeCertificatesVars = certificatesSettings.extend({
  step: z.enum(['renew', 'take-up']).describe('one play each, in this order'),
  ...clusterShape,
});

export type KubeCertificatesVars = z.output<typeof kubeCertificatesVars>;
