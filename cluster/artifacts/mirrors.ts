import { trimTrailingSlashes } from '../../lib/internal.ts';
import type { MirrorVars } from '../schema/mirror.ts';

/** The resolved base URLs of packages, images, release files and manifests. */
export interface Mirror {
  readonly kubernetesPackages: string;
  readonly imageRepository: string;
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
    // Aliyun has Calico only in private accounts, so use Calico's second official registry.
    calicoImages: 'quay.io/calico',
    packageMirror: {
      rocky: 'https://mirrors.aliyun.com/rockylinux',
      debian: 'https://mirrors.aliyun.com/debian',
      debianSecurity: 'https://mirrors.aliyun.com/debian-security',
    },
  },
};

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
  return {
    ...mirror,
    calicoImages: mirror.calicoImages || upstream.calicoImages,
    calicoManifests: mirror.calicoManifests || upstream.calicoManifests,
    releases,
    packageMirror: mirror.packageMirror ?? {},
  };
}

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
