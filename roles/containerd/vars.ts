import { z } from 'zod';
import { loginsSchema, registriesSchema } from '../../kube/containerd/registry-vars.ts';
import { fromCatalogue, releaseShape } from '../../kube/downloads/defaults.ts';
import { bundledRegistries } from '../../kube/downloads/mirrors.ts';
import { resolveRelease } from '../../kube/downloads/release.ts';
import { pauseImage } from '../../kube/downloads/sources.ts';
import { undoDroppedShape } from '../../kube/host/leftovers.ts';
import { proxySchema } from '../../kube/host/proxy.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { artifact, fields } from '../../lib/index.ts';
import { dataRoot } from './config.ts';
import { unitShape } from './unit-vars.ts';

/** The section `containerd` of a cluster's vars. Add a var here if a cluster may set it. */
export const containerdSettings = z.strictObject({
  /** Such as `{ 'docker.io': { mirrors: ['https://cache.example.com'] } }`. */
  registries: registriesSchema
    .default({})
    .describe('mirrors by registry name, written to /etc/containerd/certs.d/NAME/hosts.toml'),
  /** Credentials by `HOST[:PORT]` of a registry or mirror. */
  logins: loginsSchema
    .optional()
    .describe('credentials by HOST[:PORT] of a registry or mirror; each is sent only to that address'),
  /** The directory for images and containers. Default: /var/lib/containerd. */
  root: dataRoot
    .optional()
    .describe(
      'directory for images and containers; default: /var/lib/containerd; cannot change while containers exist',
    ),
  /** Only for hosts that are containers themselves. */
  restrictOomScoreAdj: z.boolean().default(false).describe('enable only on hosts that are containers themselves'),
  /** LimitNOFILE of containerd and its containers. Default: 1048576. */
  openFiles: z
    .int()
    .min(1024)
    .default(1_048_576)
    .describe('LimitNOFILE of containerd and its containers; not infinity, which makes some older software very slow'),
  ...unitShape,
  /** TOML that is merged into config.toml. */
  extra: z.string().default('').describe('TOML that is merged into config.toml; its keys override those of the role'),
});

/** A cluster derives the further vars from its other vars. */
export const containerdVars = containerdSettings
  .extend({
    ...releaseShape('1.6.33', artifact),
    /** The HTTP proxy for image pulls. */
    proxy: proxySchema.optional().describe('HTTP proxy for image pulls, and the hosts that bypass it'),
    trustedCAsChecksum: fields.sha256
      .optional()
      .describe('checksum of the extra trusted CAs; containerd reads them only at startup, so a change restarts it'),
    /** The pause image. Default: the one that kubeadm uses. */
    sandboxImage: fields.taggedImage.optional().describe('pause image; default: the one that kubeadm uses'),
    ...takeOverShape,
    ...undoDroppedShape,
  })
  .transform(
    // Adds the release, the pause image and the registries of a bundle.
    fromCatalogue((vars, catalogue) => {
      const release = resolveRelease('containerd', vars, catalogue);
      return {
        ...release,
        source: release.source ?? {},
        registries: { ...registriesSchema.parse(bundledRegistries(catalogue)), ...vars.registries },
        sandboxImage: vars.sandboxImage ?? pauseImage(catalogue),
      };
    }),
  );

export type ContainerdVars = z.output<typeof containerdVars>;

/** Packages that install a second containerd. */
export const conflictingPackages: readonly string[] = ['containerd', 'containerd.io', 'docker.io', 'docker-ce'];
