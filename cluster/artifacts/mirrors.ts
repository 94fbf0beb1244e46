import type { MirrorVars } from '../schema/mirror.ts';

/** The resolved base URLs of packages, images, release files and manifests. */
export interface Mirror {
  readonly kubernetesPackages: string;
  readonly imageRepository: string;
  readonly calicoImages: string;
  readonly releases: readonly string[];
  readonly calicoManifests: string;
  readonly packageMirror: PackageMirror;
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
  return { ...mirror, releases, packageMirror: mirror.packageMirror ?? {} };
}
