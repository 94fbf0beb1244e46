import { badInput, type Release } from '../../lib/index.ts';
import { getOwn, minorVersion } from '../../lib/internal.ts';
import { type Checksum, knownChecksum } from '../../releases/index.ts';
import type { MirrorVars } from '../schema/mirror.ts';
import type { Calico } from '../schema/plugins.ts';
import type { Versions } from '../schema/versions.ts';
import { getBundleUrl, resolveMirror } from './mirrors.ts';

export interface SourceVars extends MirrorVars {
  readonly versions: Versions;
}

type Arch = 'amd64' | 'arm64';

/** One file to fetch; `urls` are tried in order. */
export interface Source {
  readonly urls: string[];
  readonly sha256: string;
}

/** An architecture without a known checksum is absent. */
export type Sources = Readonly<Partial<Record<Arch, Source>>>;

export type Artifact = 'containerd' | 'runc' | 'cniPlugins' | 'crictl' | 'nerdctl' | 'buildkit' | 'etcd';

const releases: Readonly<Record<Artifact, Release>> = {
  containerd: {
    name: 'containerd',
    repository: 'containerd/containerd',
    file: (version, arch) => `containerd-${version}-linux-${arch}.tar.gz`,
  },
  runc: { name: 'runc', repository: 'opencontainers/runc', file: (_, arch) => `runc.${arch}` },
  cniPlugins: {
    name: 'cni-plugins',
    repository: 'containernetworking/plugins',
    file: (version, arch) => `cni-plugins-linux-${arch}-v${version}.tgz`,
  },
  crictl: {
    name: 'crictl',
    repository: 'kubernetes-sigs/cri-tools',
    file: (version, arch) => `crictl-v${version}-linux-${arch}.tar.gz`,
  },
  nerdctl: {
    name: 'nerdctl',
    repository: 'containerd/nerdctl',
    file: (version, arch) => `nerdctl-${version}-linux-${arch}.tar.gz`,
  },
  buildkit: {
    name: 'buildkit',
    repository: 'moby/buildkit',
    file: (version, arch) => `buildkit-v${version}.linux-${arch}.tar.gz`,
  },
  etcd: {
    name: 'etcd',
    repository: 'etcd-io/etcd',
    file: (version, arch) => `etcd-v${version}-linux-${arch}.tar.gz`,
  },
};

/** Returns the key of an artifact in `checksums`, such as `containerd-1.6.33`. */
export function checksumKey(name: Artifact, { versions }: Pick<SourceVars, 'versions'>): string {
  return `${releases[name].name}-${versions[name]}`;
}

/** Looks up a checksum in the `checksums` var, then in the built-in catalogue. */
export function findChecksum(key: string, { checksums }: Pick<SourceVars, 'checksums'>): Checksum | undefined {
  return getOwn(checksums, key) ?? knownChecksum(key);
}

/** Returns the downloads of an artifact in its configured version. @throws BadInput if no checksum is known */
export const artifactSources = (name: Artifact, vars: SourceVars): Sources =>
  releaseSources(releases[name], vars.versions[name], vars);

/** Returns the download of a release for each CPU architecture. @throws BadInput if no checksum is known */
export function releaseSources(
  { name, repository, file, sums: releaseSums = {} }: Release,
  version: string,
  vars: Pick<SourceVars, 'mirror' | 'checksums'>,
): Sources {
  const key = `${name}-${version}`;
  const sums = findChecksum(key, vars) ?? getOwn(releaseSums, version);
  if (sums === undefined || typeof sums === 'string') throw unknownChecksum(key);
  const source = (arch: Arch, sha256: string): Source => ({
    urls: resolveMirror(vars).releases.map(
      (base) => `${base}/${repository}/releases/download/v${version}/${file(version, arch)}`,
    ),
    sha256,
  });
  return {
    ...(sums.amd64 === undefined ? {} : { amd64: source('amd64', sums.amd64) }),
    ...(sums.arm64 === undefined ? {} : { arm64: source('arm64', sums.arm64) }),
  };
}

/** Returns the base name of the Calico manifest, which is also its name in `checksums`. */
export function calicoManifestName({ calico }: { readonly calico: Calico }): 'calico' | 'calico-typha' {
  return calico.variant === 'typha' ? 'calico-typha' : 'calico';
}

/** Returns the download of the Calico manifest at the release tag. @throws BadInput if no checksum is known */
export function calicoManifest(vars: SourceVars & { readonly calico: Calico }): Source {
  const name = calicoManifestName(vars);
  const key = `${name}-${vars.versions.calico}`;
  const sum = findChecksum(key, vars);
  if (typeof sum !== 'string') throw unknownChecksum(key);
  return {
    urls: [`${resolveMirror(vars).calicoManifests}/v${vars.versions.calico}/manifests/${name}.yaml`],
    sha256: sum,
  };
}

function unknownChecksum(key: string) {
  return badInput(`no sha256 is known for ${key}`, { fix: `add it to checksums as '${key}'` });
}

/** The vars that enable optional components. */
interface ComponentVars {
  readonly cluster: { readonly etcd: string };
  readonly nerdctl: { readonly enabled: boolean };
  readonly buildkit: { readonly enabled: boolean };
}

/** Lists the artifacts that at least one host of the cluster downloads. */
export function listArtifacts({ cluster, nerdctl, buildkit }: ComponentVars): readonly Artifact[] {
  const always = ['containerd', 'runc', 'cniPlugins', 'crictl'] as const;
  return [
    ...always,
    ...(cluster.etcd === 'external' ? ['etcd' as const] : []),
    ...(nerdctl.enabled ? ['nerdctl' as const] : []),
    ...(buildkit.enabled ? ['buildkit' as const] : []),
  ];
}

/** The signed deb and rpm repositories of one Kubernetes minor version. */
export interface PackageRepositories {
  /** A flat repository, with suite `/` and no components. */
  readonly deb: {
    readonly uri: string;
    readonly suite: string;
    readonly components: string[];
    readonly key: Key;
  };
  readonly rpm: { readonly baseurl: string; readonly key: Key };
}

interface Key {
  readonly url: string;
}

/** Returns the repositories in the layout of https://kubernetes.io/blog/2023/08/15/pkgs-k8s-io-introduction/ */
export function packageRepositories(
  vars: Pick<SourceVars, 'versions' | 'mirror'> & { readonly kubernetesKeyUrl?: string | undefined },
): PackageRepositories {
  const base = `${resolveMirror(vars).kubernetesPackages}/v${minorVersion(vars.versions.kubernetes)}`;
  // A bundle has the key at the usual path, wherever it was fetched from.
  const keyUrl = getBundleUrl(vars) === undefined ? vars.kubernetesKeyUrl : undefined;
  return {
    deb: { uri: `${base}/deb/`, suite: '/', components: [], key: { url: keyUrl ?? `${base}/deb/Release.key` } },
    rpm: { baseurl: `${base}/rpm/`, key: { url: keyUrl ?? `${base}/rpm/repodata/repomd.xml.key` } },
  };
}

/** Returns containerd's sandbox image. Both images are pulled if it differs from kubeadm's. @throws BadInput if the tag is unknown */
export function pauseImage(vars: Pick<SourceVars, 'versions' | 'mirror'>): string {
  const tag = vars.versions.pause;
  if (tag !== undefined) return `${resolveMirror(vars).imageRepository}/pause:${tag}`;
  throw badInput(`the pause image of Kubernetes ${vars.versions.kubernetes} is not known`, {
    fix: 'set versions.pause',
  });
}
