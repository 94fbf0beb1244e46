import { z } from 'zod';
import { releaseShape } from '../../kube/downloads/defaults.ts';
import { withSource } from '../../kube/downloads/release.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { artifact } from '../../lib/index.ts';

/** The section `crictl` of a cluster's vars. Add a var here if a cluster may set it. */
export const crictlSettings = z.strictObject({
  /** Seconds for one request. Default: 10. */
  timeout: z.int().min(1).default(10).describe('timeout of a crictl request in seconds'),
});

export const crictlVars = withSource(
  'crictl',
  crictlSettings.extend({ ...releaseShape('1.34.0', artifact), ...takeOverShape }),
);
