import { z } from 'zod';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { artifact } from '../../lib/index.ts';

export const helmSettings = z.strictObject({
  enabled: z
    .boolean()
    .default(false)
    .describe('install helm on all control-plane nodes even if no add-on needs it; false does not uninstall it'),
});

export const helmVars = z.strictObject({
  source: artifact.describe('release archive helm-vVERSION-linux-ARCH.tar.gz'),
  ...takeOverShape,
});
