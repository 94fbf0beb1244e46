import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { packageMirror } from '../../roles/package-repos/vars.ts';
import { encryptable } from './url.ts';

const { imagePrefix, sha256 } = fields;
const baseUrl = encryptable(fields.baseUrl);

const packagesUrl = (name: 'rocky' | 'debian' | 'debianSecurity') =>
  encryptable(fields.packagesUrl)
    .optional()
    .describe(packageMirror.shape[name].description ?? '');

const urlPrefix = fields.pattern(
  /^(?:https?:\/\/[^\s/]\S*|oci:\/\/[^\s/@][^\s@]*)$/,
  'is not an http or https URL, or an oci URL without credentials',
  'https://get.helm.sh',
);

/** Custom mirrors. Each must have the same layout as the upstream source that it replaces. */
export const customMirror = z.strictObject({
  kubernetesPackages: baseUrl.describe(
    'replaces https://pkgs.k8s.io/core:/stable: and contains v1.29/deb/ and v1.29/rpm/',
  ),
  imageRepository: imagePrefix.describe('replaces registry.k8s.io'),
  calicoImages: imagePrefix
    .default('')
    .describe('required with Calico; replaces docker.io/calico and contains cni, node, kube-controllers and typha'),
  releases: z
    .union([baseUrl, z.array(baseUrl).min(1)])
    .describe('replaces https://github.com and contains OWNER/REPO/releases/download/…; a list is tried in order'),
  calicoManifests: baseUrl
    .default('')
    .describe(
      'required with Calico; replaces https://raw.githubusercontent.com/projectcalico/calico and contains v3.28.0/manifests/',
    ),
  packageMirror: packageMirror
    .extend({
      rocky: packagesUrl('rocky'),
      debian: packagesUrl('debian'),
      debianSecurity: packagesUrl('debianSecurity'),
    })
    .optional()
    .describe("mirrors of the distribution's packages; if unset, a host keeps its own repositories"),
  rewrite: z
    .record(urlPrefix, encryptable(urlPrefix))
    .optional()
    .describe('mirrors of charts, manifests, kustomizations and other downloads: URL prefixes and their replacements'),
});

/** A bundle URL. Any other string is treated as a mistyped mirror name, so that the error lists the valid values. */
const bundle = z
  .string()
  .superRefine((value, context) => {
    if (/^https?:/.test(value)) return;
    context.addIssue({ code: 'invalid_value', values: ['http://ADDRESS:5080'], input: value });
  })
  .pipe(fields.baseUrl);

export const mirror = z
  .union([z.enum(['upstream', 'aliyun']), encryptable(bundle), customMirror])
  .prefault('upstream')
  .describe('download source: upstream, aliyun, the URL of an offline bundle, or a map of custom mirrors');

export const kubernetesKeyUrl = encryptable(
  fields.pattern(
    /^(?:https?|file):\/\/\S+$/,
    'is not an http, https or file URL',
    'https://pkgs.k8s.io/core:/stable:/v1.36/deb/Release.key',
  ),
)
  .optional()
  .describe("URL of the key that signs the Kubernetes packages; default: the repository's own");

export const checksums = z
  .record(
    fields.pattern(/^[a-z-]+-\d+\.\d+\.\d+$/, 'is not an artifact name with a version', 'containerd-1.6.33'),
    z.union([sha256, z.strictObject({ amd64: sha256.optional(), arm64: sha256.optional() })]),
  )
  .default({})
  .describe(
    'sha256 of component versions, overriding the catalogue and the lock file: one per CPU architecture, or a single one for a manifest',
  );

/** The vars that select download sources and checksums. */
export interface MirrorVars {
  readonly mirror: z.output<typeof mirror>;
  readonly checksums: z.output<typeof checksums>;
}
