import { z } from 'zod';
import { registriesSchema } from '../../kube/containerd/registry-vars.ts';
import { fromCatalogue, releaseShape } from '../../kube/downloads/defaults.ts';
import { bundledRegistries } from '../../kube/downloads/mirrors.ts';
import { resolveRelease } from '../../kube/downloads/release.ts';
import { undoDroppedShape } from '../../kube/host/leftovers.ts';
import { proxySchema } from '../../kube/host/proxy.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { artifact, type Diagnostic, fields } from '../../lib/index.ts';
import { isAtLeast, problemIf } from '../../lib/internal.ts';

/** The section `buildkit` of a cluster's vars. Add a var here if a cluster may set it. */
export const buildkitSettings = z.strictObject({
  /** The containerd namespace of built images. Default: `k8s.io`, the kubelet's. */
  namespace: fields.containerdNamespace.describe('containerd namespace for built images; the kubelet uses k8s.io'),
});

export const buildkitVars = buildkitSettings
  .extend({
    /** Default: true. `false` skips the role, and uninstalls nothing. */
    enabled: z.boolean().default(true).describe('install BuildKit; false does not uninstall it'),
    /** With `enabled: false`: stops and disables a BuildKit that konverge has installed. */
    stop: z
      .boolean()
      .optional()
      .describe('with enabled: false, stop and disable an installed BuildKit; its cache stays'),
    /** The same value as for the role containerd. */
    proxy: proxySchema.optional().describe('HTTP proxy for base images, and the hosts that bypass it'),
    /** The same value as for the role containerd. Logins come from the client, as with `nerdctl login`. */
    registries: registriesSchema.optional().describe("containerd's mirrors by registry name; logins are not used"),
    /** A BuildKit that is installed without `proxy` and `registries` gets them only when it restarts for another change. */
    keepDirectPulls: z
      .boolean()
      .optional()
      .describe('add proxy and registries to a BuildKit that is installed without them only with another change'),
    ...releaseShape('0.12.5', artifact),
    ...takeOverShape,
    ...undoDroppedShape,
  })
  .transform(
    // Adds the release, and the registries of a bundle.
    fromCatalogue((vars, catalogue) => {
      const bundled = registriesSchema.parse(bundledRegistries(catalogue));
      const fromBundle = Object.keys(bundled).length > 0 && {
        registries: { ...bundled, ...vars.registries },
        keepDirectPulls: vars.keepDirectPulls ?? (vars.registries ?? vars.proxy) === undefined,
      };

      return resolveRelease('buildkit', { ...vars, ...fromBundle }, catalogue);
    }),
  );

export type BuildkitVars = z.output<typeof buildkitVars>;

export const findProblems = ({ enabled, version }: BuildkitVars): readonly Diagnostic[] =>
  problemIf(enabled && !isAtLeast(version, '0.12.5'), {
    message: `buildkit ${version} is vulnerable to container escapes (CVE-2024-23651 and others)`,
    fix: 'use 0.12.5 or later',
  });
