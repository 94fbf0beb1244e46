import { z } from 'zod';
import { releaseShape } from '../../kube/downloads/defaults.ts';
import { withSource } from '../../kube/downloads/release.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { artifact, fields } from '../../lib/index.ts';

/** The section `nerdctl` of a cluster's vars. Add a var here if a cluster may set it. */
export const nerdctlSettings = z.strictObject({
  /** Default: true. `false` skips the role, and uninstalls nothing. */
  enabled: z.boolean().default(true).describe('install nerdctl; false does not uninstall it'),
  /** Default: `k8s.io`, the kubelet's containerd namespace. nerdctl's own default is `default`. */
  namespace: fields.containerdNamespace.describe('containerd namespace that nerdctl uses; the kubelet uses k8s.io'),
});

export const nerdctlVars = withSource(
  'nerdctl',
  nerdctlSettings.extend({ ...releaseShape('2.0.5', artifact), ...takeOverShape }),
);
