import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { omitUndefined, trimTrailingSlashes } from '../../lib/internal.ts';
import { encryptable } from './encryptable.ts';
import { packageMirror } from './package-mirror.ts';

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

const mirrorName = z.enum(['upstream', 'aliyun']);

const mirrorFields = z.strictObject({
  extends: mirrorName.optional().describe('the named mirror that supplies every key that the map omits'),
  kubernetesPackages: baseUrl
    .optional()
    .describe(
      'required without extends; replaces https://pkgs.k8s.io/core:/stable: and contains v1.29/deb/ and v1.29/rpm/',
    ),
  imageRepository: imagePrefix.optional().describe('required without extends; replaces registry.k8s.io'),
  imageLayout: z
    .enum(['upstream', 'flat'])
    .optional()
    .describe(
      'paths in imageRepository: upstream has coredns/coredns, and flat has coredns; default: only CoreDNS is flat',
    ),
  calicoImages: imagePrefix
    .or(z.literal(''))
    .default('')
    .describe(
      'Calico requires it or extends; replaces docker.io/calico and contains cni, node, kube-controllers and typha',
    ),
  releases: z
    .union([baseUrl, z.array(baseUrl).min(1)])
    .optional()
    .describe(
      'required without extends; replaces https://github.com and contains OWNER/REPO/releases/download/…; a list is tried in order',
    ),
  calicoManifests: baseUrl
    .or(z.literal(''))
    .default('')
    .describe(
      'Calico requires it or extends; replaces https://raw.githubusercontent.com/projectcalico/calico and contains v3.28.0/manifests/',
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

type MirrorFields = z.output<typeof mirrorFields>;

const customMirror = mirrorFields.superRefine((mirror, context) => {
  const { imageRepository } = withRequiredSources(mirror);
  const known = findImageLayout(imageRepository);
  if (known === undefined || (mirror.imageLayout ?? known) === known) return;
  context.addIssue({
    code: 'custom',
    path: ['imageLayout'],
    message: `${imageRepository} has the layout ${known}`,
    params: { fix: `set it to ${known}, or set imageRepository to your own registry` },
  });
});

/** A cluster must not download from upstream only because a key was forgotten. */
const clusterMirror = customMirror
  .superRefine((mirror, context) => {
    for (const key of ['kubernetesPackages', 'imageRepository', 'releases'] as const) {
      if (mirror.extends !== undefined || mirror[key] !== undefined) continue;
      context.addIssue({ code: 'custom', path: [key], message: 'is missing', params: { fix: missingSourceFix(key) } });
    }
  })
  .transform(withRequiredSources);

export const missingSourceFix = (key: Exclude<keyof Mirror, 'packageMirror' | 'rewrite' | 'imageLayout'>): string =>
  `set it to your mirror of ${String(upstream[key])}, or set mirror.extends to upstream or aliyun`;

function withRequiredSources(mirror: MirrorFields) {
  const base = namedMirrors[mirror.extends ?? 'upstream'];
  return {
    ...mirror,
    kubernetesPackages: mirror.kubernetesPackages ?? base.kubernetesPackages,
    imageRepository: mirror.imageRepository ?? base.imageRepository,
    releases: mirror.releases ?? [...base.releases],
  };
}

/** A bundle URL. Any other string is treated as a mistyped mirror name, so that the error lists the valid values. */
const bundleUrl = z
  .string()
  .superRefine((value, context) => {
    if (/^https?:/.test(value)) return;
    context.addIssue({ code: 'invalid_value', values: ['http://ADDRESS:5080'], input: value });
  })
  .pipe(fields.baseUrl);

export const mirrorVar = z
  .union([mirrorName, encryptable(bundleUrl), clusterMirror])
  .prefault('upstream')
  .describe(
    'download source: upstream, aliyun (which still needs GitHub and quay.io), the URL of an offline bundle, or a map of custom mirrors',
  );

/** The mirror of a single role. A role uses only some sources, so a map need not replace all of them. */
export const partialMirror = z.union([mirrorName, encryptable(bundleUrl), customMirror]);

export function completeMirror(mirror: z.output<typeof partialMirror> = 'upstream'): MirrorVars['mirror'] {
  return typeof mirror === 'string' ? mirror : withRequiredSources(mirror);
}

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
  readonly mirror: z.output<typeof mirrorVar>;
  readonly checksums: z.output<typeof checksums>;
}

/** The resolved base URLs of packages, images, release files and manifests. */
export interface Mirror {
  readonly kubernetesPackages: string;
  readonly imageRepository: string;
  /** If it is unset, CoreDNS is flat, as kubeadm expects of a mirror, and other images keep their paths. */
  readonly imageLayout?: 'upstream' | 'flat' | undefined;
  readonly calicoImages: string;
  readonly releases: readonly string[];
  readonly calicoManifests: string;
  readonly packageMirror: PackageMirror;
  /** Replacements for the prefixes of other URLs. */
  readonly rewrite?: Readonly<Record<string, string>> | undefined;
}

/** Mirrors of the distribution's packages. A host keeps its own repositories where a mirror is unset. */
export interface PackageMirror {
  readonly rocky?: string | undefined;
  readonly debian?: string | undefined;
  readonly debianSecurity?: string | undefined;
  readonly frozen?: boolean | undefined;
}

const upstream: Mirror = {
  kubernetesPackages: 'https://pkgs.k8s.io/core:/stable:',
  imageRepository: 'registry.k8s.io',
  imageLayout: 'upstream',
  calicoImages: 'docker.io/calico',
  releases: ['https://github.com'],
  calicoManifests: 'https://raw.githubusercontent.com/projectcalico/calico',
  packageMirror: {},
};

export const namedMirrors: Readonly<Record<'upstream' | 'aliyun', Mirror>> = {
  upstream,
  aliyun: {
    ...upstream,
    kubernetesPackages: 'https://mirrors.aliyun.com/kubernetes-new/core/stable',
    imageRepository: 'registry.aliyuncs.com/google_containers',
    imageLayout: 'flat',
    // Aliyun has Calico only in private accounts, so use Calico's second official registry.
    calicoImages: 'quay.io/calico',
    packageMirror: {
      rocky: 'https://mirrors.aliyun.com/rockylinux',
      debian: 'https://mirrors.aliyun.com/debian',
      debianSecurity: 'https://mirrors.aliyun.com/debian-security',
    },
  },
};

/** Returns the layout of the image repository of a named mirror, or undefined for any other repository. */
export const findImageLayout = (repository: string): Mirror['imageLayout'] =>
  Object.values(namedMirrors).find(({ imageRepository }) => imageRepository === repository)?.imageLayout;

/** Returns the layout of a bundle. Images keep their upstream names, because containerd uses the bundle as a registry mirror. */
const bundleMirror = (address: string): Mirror => ({
  ...upstream,
  kubernetesPackages: `${address}/kubernetes`,
  releases: [`${address}/github`],
  calicoManifests: `${address}/calico`,
  packageMirror: {
    rocky: `${address}/rocky`,
    debian: `${address}/debian`,
    debianSecurity: `${address}/debian-security`,
    frozen: true,
  },
});

/** Returns the URL of the bundle, or undefined if `mirror` is not a bundle. */
export const getBundleUrl = ({ mirror }: Pick<MirrorVars, 'mirror'>): string | undefined =>
  typeof mirror === 'string' && !isNamed(mirror) ? mirror : undefined;

const isNamed = (mirror: string): mirror is keyof typeof namedMirrors => Object.hasOwn(namedMirrors, mirror);

export function resolveMirror({ mirror }: Pick<MirrorVars, 'mirror'>): Mirror {
  if (typeof mirror === 'string') return isNamed(mirror) ? namedMirrors[mirror] : bundleMirror(mirror);
  const releases = typeof mirror.releases === 'string' ? [mirror.releases] : mirror.releases;
  const base = namedMirrors[mirror.extends ?? 'upstream'];
  // A layout describes one repository, so it is inherited only together with that.
  const inheritedLayout = mirror.imageRepository === base.imageRepository ? base.imageLayout : undefined;
  return {
    ...mirror,
    ...omitUndefined({ imageLayout: mirror.imageLayout ?? inheritedLayout }),
    calicoImages: mirror.calicoImages || base.calicoImages,
    calicoManifests: mirror.calicoManifests || base.calicoManifests,
    releases,
    packageMirror: extendPackageMirror(base.packageMirror, mirror.packageMirror),
  };
}

/** The default of `debianSecurity` follows `debian`, so it is inherited only together with that. */
const extendPackageMirror = (base: PackageMirror, own: PackageMirror = {}): PackageMirror => ({
  ...(own.debian === undefined ? base : omitUndefined({ rocky: base.rocky })),
  ...omitUndefined(own),
});

/** Whether Calico's images are those of `mirror: upstream`, whose registry depends on Calico's version. */
export const usesUpstreamCalico = ({ mirror }: Pick<MirrorVars, 'mirror'>): boolean =>
  typeof mirror === 'string' ? mirror === 'upstream' : mirror.extends === 'upstream' && mirror.calicoImages === '';

/** Returns the mirror from which the controller downloads. A bundle is made from upstream, so it is not such a source. */
export const resolveOnlineMirror = (vars: Pick<MirrorVars, 'mirror'>): Mirror =>
  getBundleUrl(vars) === undefined ? resolveMirror(vars) : upstream;

/** Returns the URLs that replace an upstream URL outside a bundle, in order. The longest prefix in `mirror.rewrite` wins. */
export function mirroredUrls(vars: Pick<MirrorVars, 'mirror'>, url: string): readonly [string, ...string[]] {
  const { rewrite = {}, releases } = resolveOnlineMirror(vars);
  const [match] = Object.entries(rewrite)
    .map(([from, to]) => ({ from: trimTrailingSlashes(from), to: trimTrailingSlashes(to) }))
    .filter(({ from }) => url.startsWith(from) && /^(?:[/?]|$)/.test(url.slice(from.length)))
    .toSorted((a, b) => b.from.length - a.from.length);
  if (match !== undefined) return [`${match.to}${url.slice(match.from.length)}`];
  const [, asset] = /^https:\/\/github\.com(\/.+?\/releases\/download\/.+)$/.exec(url) ?? [];
  const [first = url, ...others] = asset === undefined ? [] : releases.map((base) => `${base}${asset}`);
  return [first, ...others];
}

type ImageMirror = Pick<Mirror, 'imageRepository' | 'imageLayout'>;

/** Returns the name of an image of registry.k8s.io on a mirror. Other images keep their name. */
export function imageOnMirror({ imageRepository, imageLayout }: ImageMirror, image: string): string {
  const prefix = `${upstream.imageRepository}/`;
  if (!image.startsWith(prefix) || imageRepository === upstream.imageRepository) return image;
  const path = image.slice(prefix.length);
  const isFlat = imageLayout === undefined ? path.startsWith('coredns/coredns:') : imageLayout === 'flat';
  return `${imageRepository}/${isFlat ? path.slice(path.lastIndexOf('/') + 1) : path}`;
}

export const mirroredImage = (vars: MirrorVars, image: string): string => imageOnMirror(resolveMirror(vars), image);

/** Applies the layout to kubeadm's `dns` settings. By itself, kubeadm uses coredns/coredns only on registry.k8s.io. */
export function dnsImageOnMirror<Dns extends { readonly imageRepository?: string | undefined }>(
  { imageRepository, imageLayout }: ImageMirror,
  dns: Dns,
): Dns {
  if (imageLayout !== 'upstream' || imageRepository === upstream.imageRepository) return dns;
  return { ...dns, imageRepository: dns.imageRepository ?? `${imageRepository}/coredns` };
}

/** Makes the bundle the default mirror of every registry. containerd falls back to the registry itself. */
export function bundledRegistries(vars: Pick<MirrorVars, 'mirror'>): Record<string, { mirrors: string[] }> {
  const bundle = getBundleUrl(vars);
  return bundle === undefined ? {} : { _default: { mirrors: [bundle] } };
}
