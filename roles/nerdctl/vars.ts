import { z } from 'zod';
import { releaseShape } from '../../kube/downloads/defaults.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { artifact, fields } from '../../lib/index.ts';

/** The role's vars. Add a var here. */
export const input = z.strictObject({
  /** Default: true. `false` skips the role, and uninstalls nothing. */
  enabled: z.boolean().default(true).describe('install nerdctl; false does not uninstall it'),
  /** Default: `k8s.io`, the kubelet's containerd namespace. nerdctl's own default is `default`. */
  namespace: fields.containerdNamespace.describe('containerd namespace that nerdctl uses; the kubelet uses k8s.io'),
  ...releaseShape('2.0.5', artifact),
  ...takeOverShape,
});

/** The section `nerdctl` of a cluster's vars. Also list a var here if a cluster may set it, or the template uses it. */
export const nerdctlSettings = input.pick({ enabled: true, namespace: true });
