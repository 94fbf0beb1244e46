import type { MirrorVars } from '../schema/mirror.ts';

/** Where everything comes from, every address told. */
export interface Mirror {
  readonly kubernetesPackages: string;
  readonly imageRepository: string;
  readonly calicoImages: string;
  readonly releases: readonly string[];
  readonly calicoManifests: string;
  readonly packageMirror: PackageMirror;
}

/** Of the distribution's own packages; absent = as the host has it. */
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
    // Aliyun carries Calico only in private accounts; this is the project's own second registry.
    calicoImages: 'quay.io/calico',
    packageMirror: {
      rocky: 'https://mirrors.aliyun.com/rockylinux',
      debian: 'https://mirrors.aliyun.com/debian',
      debianSecurity: 'https://mirrors.aliyun.com/debian-security',
    },
  },
};

/** A bundle that is served at this address: docs/bundle.md. Images keep upstream's names, as containerd knows whom to ask. */
export const bundleAt = (address: string): Mirror => ({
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

/** The address of the bundle that hosts with these vars take everything from; undefined = they have the internet, or a mirror. */
export const getBundleUrl = ({ mirror }: Pick<MirrorVars, 'mirror'>): string | undefined =>
  typeof mirror === 'string' && !isNamed(mirror) ? mirror : undefined;

const isNamed = (mirror: string): mirror is keyof typeof namedMirrors => Object.hasOwn(namedMirrors, mirror);

export function resolveMirror({ mirror }: Pick<MirrorVars, 'mirror'>): Mirror {
  if (typeof mirror === 'string') return isNamed(mirror) ? namedMirrors[mirror] : bundleAt(mirror);
  const releases = typeof mirror.releases === 'string' ? [mirror.releases] : mirror.releases;
  return { ...mirror, releases, packageMirror: mirror.packageMirror ?? {} };
}
