import { badInput, type Release } from '../../lib/index.ts';
import { type Checksum, knownChecksum } from '../../releases/index.ts';
import type { Calico } from '../schema/calico.ts';
import type { MirrorVars } from '../schema/mirror.ts';
import type { Versions } from '../schema/versions.ts';
import { resolveMirror } from './mirrors.ts';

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

/** `containerd-1.6.33`: what `checksums` calls an artifact in the version of the vars. */
export function checksumKey(name: Artifact, { versions }: Pick<SourceVars, 'versions'>): string {
  return `${releases[name].name}-${versions[name]}`;
}

/** undefined when neither the vars nor this release know it. */
export function findChecksum(key: string, { checksums }: Pick<SourceVars, 'checksums'>): Checksum | undefined {
  return (Object.hasOwn(checksums, key) ? checksums[key] : undefined) ?? knownChecksum(key);
}

/** The files of an artifact in the version that goes with this Kubernetes. @throws BadInput when no checksum is known */
export const artifactSources = (name: Artifact, vars: SourceVars): Sources =>
  releaseSources(releases[name], vars.versions[name], vars);

/** The files of a release, one a CPU architecture. @throws BadInput when no checksum is known */
export function releaseSources(
  { name, repository, file, sums: own = {} }: Release,
  version: string,
  vars: Pick<SourceVars, 'mirror' | 'checksums'>,
): Sources {
  const key = `${name}-${version}`;
  const sums = findChecksum(key, vars) ?? (Object.hasOwn(own, version) ? own[version] : undefined);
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

/** `calico` or `calico-typha`: the manifest's file and checksum name. */
export function calicoManifestName({ calico }: { readonly calico: Calico }): 'calico' | 'calico-typha' {
  return calico.variant === 'typha' ? 'calico-typha' : 'calico';
}

/** The manifest at the version's tag, never of a branch. @throws BadInput when no checksum is known */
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
