import { z } from 'zod';
import { registriesSchema } from '../../kube/containerd/registry-vars.ts';
import { releaseShape } from '../../kube/downloads/defaults.ts';
import { undoDroppedShape } from '../../kube/host/leftovers.ts';
import { proxySchema } from '../../kube/host/proxy.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { artifact, fields } from '../../lib/index.ts';

/** The role's vars. Add a var here. */
export const input = z.strictObject({
  /** Default: true, unless `version` is set. `false` skips the role, and uninstalls nothing. */
  enabled: z
    .boolean()
    .optional()
    .describe('install BuildKit; false does not uninstall it; default: true unless `version` is set'),
  /** The containerd namespace of built images. Default: `k8s.io`, the kubelet's. */
  namespace: fields.containerdNamespace.describe('containerd namespace for built images; the kubelet uses k8s.io'),
  /** The same value as for the role containerd. */
  proxy: proxySchema.optional().describe('HTTP proxy for base images, and the hosts that bypass it'),
  /** The same value as for the role containerd. Logins come from the client, as with `nerdctl login`. */
  registries: registriesSchema.optional().describe("containerd's mirrors by registry name; logins are not used"),
  /** Does not add `proxy` and `registries` to a BuildKit that is installed without them. */
  keepDirectPulls: z
    .boolean()
    .optional()
    .describe('do not add proxy and registries to a BuildKit that is installed without them'),
  ...releaseShape('0.12.5', artifact),
  ...takeOverShape,
  ...undoDroppedShape,
});

export type GivenVars = z.output<typeof input>;

/** The section `buildkit` of a cluster's vars. Also list a var here if a cluster may set it. */
export const buildkitSettings = z.strictObject({
  enabled: z.boolean().default(false).describe('install BuildKit; false does not uninstall it'),
  namespace: input.shape.namespace,
});
