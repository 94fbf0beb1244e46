import { z } from 'zod';
import { legacyCrictlVars } from '../../lib/compat/runtime-vars.ts';
import { artifact } from '../../lib/index.ts';

export const crictlSettings = z.strictObject({
  timeout: z.int().min(1).default(10).describe('seconds a request of crictl may take'),
});

export const crictlVars = crictlSettings.extend({
  source: artifact.describe('crictl-vVERSION-linux-ARCH.tar.gz of a release'),
  ...legacyCrictlVars,
});
