import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { packageMirror } from '../../roles/package-repos/vars.ts';

const { baseUrl, imagePrefix, sha256 } = fields;

/** Where everything comes from, for a site of your own (air-gapped or not). Each keeps the layout of what it replaces. */
export const customMirror = z.strictObject({
  kubernetesPackages: baseUrl.describe('holds v1.29/deb/ and v1.29/rpm/, as https://pkgs.k8s.io/core:/stable: does'),
  imageRepository: imagePrefix.describe('instead of registry.k8s.io'),
  calicoImages: imagePrefix.describe('holds cni, node, kube-controllers, typha, as docker.io/calico does'),
  releases: z
    .union([baseUrl, z.array(baseUrl).min(1)])
    .describe('holds OWNER/REPO/releases/download/…, as https://github.com does; several are tried in order'),
  calicoManifests: baseUrl.describe(
    'holds v3.28.0/manifests/, as https://raw.githubusercontent.com/projectcalico/calico does',
  ),
  packageMirror: packageMirror
    .optional()
    .describe("the distribution's own packages; what is absent is left as it is on the host"),
});

/** What is no address at all is a name that was mistyped, and is told the names that there are. */
const bundle = z
  .string()
  .superRefine((value, context) => {
    if (/^https?:/.test(value)) return;
    context.addIssue({ code: 'invalid_value', values: ['http://ADDRESS:5080'], input: value });
  })
  .pipe(baseUrl);

export const mirror = z
  .union([z.enum(['upstream', 'aliyun']), bundle, customMirror])
  .default('upstream')
  .describe('upstream, aliyun, the address of a bundle (docs/bundle.md), or a map of addresses of your own');

export const kubernetesKeyUrl = fields
  .pattern(
    /^(?:https?|file):\/\/\S+$/,
    'is not an http, https or file URL',
    'https://pkgs.k8s.io/core:/stable:/v1.36/deb/Release.key',
  )
  .optional()
  .describe("URL of the key that signs the Kubernetes packages; default: the repository's own");

export const checksums = z
  .record(
    fields.pattern(/^[a-z-]+-\d+\.\d+\.\d+$/, 'is not an artifact with its version', 'containerd-1.6.33'),
    z.union([sha256, z.strictObject({ amd64: sha256.optional(), arm64: sha256.optional() })]),
  )
  .default({})
  .describe('sha256 of versions this release does not know: one a CPU architecture, or one alone for a manifest');

/** The vars that say where files come from, and what they are known by. */
export interface MirrorVars {
  readonly mirror: z.output<typeof mirror>;
  readonly checksums: z.output<typeof checksums>;
}
