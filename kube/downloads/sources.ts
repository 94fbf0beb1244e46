import { badInput, type Release } from '../../lib/index.ts';
import {
  getOwn,
  getPins,
  isAtLeast,
  minorVersion,
  omitUndefined,
  type PinKind,
  pinnedPath,
} from '../../lib/internal.ts';
import { type Checksum, knownChecksum, knownMinors, type ReleaseSet } from '../releases/index.ts';
import {
  getBundleUrl,
  type MirrorVars,
  mirroredUrls,
  resolveMirror,
  resolveOnlineMirror,
  usesUpstreamCalico,
} from './mirrors.ts';

export interface SourceVars extends MirrorVars {
  readonly versions: Omit<ReleaseSet, 'pause'> & { readonly pause: string | undefined; readonly helm?: string };
}

/** One file to fetch; `urls` are tried in order. */
export interface Source {
  readonly urls: string[];
  readonly sha256: string;
}

/** Returns the URL of pinned content in the bundle, or undefined if `mirror` is not a bundle. */
export function bundledUrl(vars: Pick<MirrorVars, 'mirror'>, kind: PinKind, sha256: string): string | undefined {
  const bundle = getBundleUrl(vars);
  return bundle === undefined ? undefined : `${bundle}/${pinnedPath(kind, sha256)}`;
}

export const lockFix = (vars: Pick<MirrorVars, 'checksums'>): string => `run \`${getPins(vars).command}\``;

type Arch = 'amd64' | 'arm64';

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
  release: Release,
  version: string,
  vars: Pick<SourceVars, 'mirror' | 'checksums'>,
): Sources {
  const sources = findReleaseSources(release, version, vars);
  if (Object.keys(sources).length === 0) throw unknownChecksum(`${release.name}-${version}`, vars);
  return sources;
}

/** Whether an artifact has a checksum for at least one architecture. */
export const hasChecksum = (name: Artifact, vars: SourceVars): boolean =>
  Object.keys(findReleaseSources(releases[name], vars.versions[name], vars)).length > 0;

function findReleaseSources(release: Release, version: string, vars: MirrorVars): Sources {
  const key = `${release.name}-${version}`;
  const sums = findChecksum(key, vars) ?? getOwn(release.sums ?? {}, version);
  if (typeof sums === 'string') return {};
  const find = (arch: Arch): Source | undefined => {
    const asset = `/${release.repository}/releases/download/v${version}/${release.file(version, arch)}`;
    const url = release.url?.(version, arch);
    const online = mirroredUrls(vars, url ?? `https://github.com${asset}`);
    const sources = online.map((source) => ({ url: source }));
    const sha256 = getPins(vars).find({
      kind: 'releases',
      name: `${key}/${arch}`,
      group: key,
      sources,
      sha256: sums?.[arch],
    });
    if (sha256 === undefined) return undefined;
    const bundle = getBundleUrl(vars);
    // A bundle keeps GitHub's layout for release assets.
    const bundled =
      url === undefined && bundle !== undefined ? `${bundle}/github${asset}` : bundledUrl(vars, 'releases', sha256);
    return { urls: bundled === undefined ? [...online] : [bundled], sha256 };
  };
  return omitUndefined({ amd64: find('amd64'), arm64: find('arm64') });
}

/** Returns the base name of the Calico manifest, which is also its name in `checksums`. */
export function calicoManifestName({ calico }: Pick<CalicoVars, 'calico'>): 'calico' | 'calico-typha' {
  // The manifest with Typha serves both variants, so a lock file or a bundle needs only that one for an unset variant.
  return calico.variant === 'plain' ? 'calico' : 'calico-typha';
}

type CalicoVars = SourceVars & { readonly calico: { readonly variant?: string | undefined } };

/** Returns the download of the Calico manifest at the release tag. @throws BadInput if no checksum is known */
export function calicoManifest(vars: CalicoVars): Source {
  const source = findCalicoManifest(vars);
  if (source === undefined) throw unknownChecksum(`${calicoManifestName(vars)}-${vars.versions.calico}`, vars);
  return source;
}

export function findCalicoManifest(vars: CalicoVars): Source | undefined {
  const name = calicoManifestName(vars);
  const key = `${name}-${vars.versions.calico}`;
  const path = `/v${vars.versions.calico}/manifests/${name}.yaml`;
  const sources = [{ url: `${resolveOnlineMirror(vars).calicoManifests}${path}` }];
  const sha256 = findChecksum(key, vars) ?? getPins(vars).find({ kind: 'releases', name: key, sources });
  return typeof sha256 === 'string' ? { urls: [`${resolveMirror(vars).calicoManifests}${path}`], sha256 } : undefined;
}

/** Returns where the images of Calico are. */
export function calicoRegistries(vars: Pick<SourceVars, 'versions' | 'mirror'>): {
  readonly imageRegistry: string;
  readonly formerRegistry?: string;
} {
  const registry = resolveMirror(vars).calicoImages;
  // Since 3.31 the manifests name quay.io, which does not limit anonymous pulls as Docker Hub does.
  return usesUpstreamCalico(vars) && isAtLeast(vars.versions.calico, '3.31')
    ? { imageRegistry: 'quay.io/calico', formerRegistry: registry }
    : { imageRegistry: registry };
}

const unknownChecksum = (key: string, vars: MirrorVars) =>
  badInput(`no sha256 is known for ${key}`, { fix: lockFix(vars) });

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

export interface Key {
  readonly url: string;
  readonly fallbackUrl?: string;
  readonly extraFallbackUrls?: string[];
}

/** Upstream extends its key about every two years, in which it releases six minor versions. */
const futureMinorCount = 6;

/**
 * Returns the minor versions whose repositories may have the extended signing key: the two newest known ones, and later ones.
 * A mirror may not have the newest one yet.
 * All share one key, but a repository gets the extension only when it next publishes a package.
 */
export function keyMinors(): readonly string[] {
  const [first = ''] = knownMinors().at(-2) ?? [];
  const [major, minor] = first.split('.');
  return Array.from({ length: 1 + futureMinorCount }, (_, offset) => `${major}.${Number(minor) + offset}`);
}

/** Returns the repositories in the layout of https://kubernetes.io/blog/2023/08/15/pkgs-k8s-io-introduction/ */
export function packageRepositories(
  vars: Pick<SourceVars, 'versions' | 'mirror'> & { readonly kubernetesKeyUrl?: string | undefined },
): PackageRepositories {
  const baseOf = (minor: string): string => `${resolveMirror(vars).kubernetesPackages}/v${minor}`;
  const minor = minorVersion(vars.versions.kubernetes);
  const base = baseOf(minor);
  const [fallback = minor, ...future] = keyMinors();
  const keyAt = (path: string): Key => {
    // A bundle has the key at the usual path, wherever it was fetched from.
    if (getBundleUrl(vars) !== undefined) return { url: `${base}/${path}` };
    if (vars.kubernetesKeyUrl !== undefined) return { url: vars.kubernetesKeyUrl };
    return {
      url: `${base}/${path}`,
      ...(minor !== fallback && { fallbackUrl: `${baseOf(fallback)}/${path}` }),
      extraFallbackUrls: future.map((each) => `${baseOf(each)}/${path}`),
    };
  };
  return {
    deb: { uri: `${base}/deb/`, suite: '/', components: [], key: keyAt('deb/Release.key') },
    rpm: { baseurl: `${base}/rpm/`, key: keyAt('rpm/repodata/repomd.xml.key') },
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
