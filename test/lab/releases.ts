import { existsSync, readFileSync } from 'node:fs';
import { z } from 'konverge';
import { armLockPath, lockPath } from './layout.ts';
import { byVersion, suppliedVersions } from './programs.ts';

/** The releases that the lab built on this machine, read from the mirror's lock file. Empty before the first `lab up`. */

interface Release {
  readonly name: string;
  readonly version: string;
  /** undefined for a manifest */
  readonly arch: 'amd64' | 'arm64' | undefined;
  readonly sha256: string;
}

const componentByRepository: Readonly<Record<string, string>> = { plugins: 'cni-plugins', 'cri-tools': 'crictl' };

export function parseRelease(path: string, sha256: string): readonly Release[] {
  const [, repository, version] = /^github\/[^/]+\/([^/]+)\/releases\/download\/v([\d.]+)\//.exec(path) ?? [];
  if (repository !== undefined && version !== undefined) {
    const arch = path.includes('arm64') ? 'arm64' : 'amd64';
    return [{ name: componentByRepository[repository] ?? repository, version, arch, sha256 }];
  }
  const [, tag, name] = /^calico\/v([\d.]+)\/manifests\/(.*)\.yaml$/.exec(path) ?? [];
  return tag === undefined || name === undefined ? [] : [{ name, version: tag, arch: undefined, sha256 }];
}

/** The paths on the mirrors, each with its sha256. */
const lockedFiles = (): readonly (readonly [string, string])[] =>
  [lockPath, armLockPath]
    .filter((path) => existsSync(path))
    .flatMap((path) => Object.entries(z.record(z.string(), z.string()).parse(JSON.parse(readFileSync(path, 'utf8')))));

const releases = (): readonly Release[] => lockedFiles().flatMap(([path, sha256]) => parseRelease(path, sha256));

/** The versions of a component on the mirror, oldest first. */
export const mirroredVersions = (name: string): readonly string[] =>
  releases()
    .filter((release) => release.name === name && release.arch !== 'arm64')
    .map(({ version }) => version)
    .toSorted(byVersion);

/** The newest containerd of a minor version such as `1.7`. */
export const mirroredContainerd = (minor: string): string =>
  mirroredVersions('containerd').findLast((version) => version.startsWith(`${minor}.`)) ?? minor;

/** The newest version of each component, as the var `versions`. */
export function newestVersions(): Record<string, string> {
  const names = { cniPlugins: 'cni-plugins', calico: 'calico-typha' };
  const sameName = ['containerd', 'runc', 'crictl', 'nerdctl', 'buildkit', 'etcd'].map((name) => [name, name] as const);
  return Object.fromEntries(
    [...sameName, ...Object.entries(names)].flatMap(([key, name]) =>
      mirroredVersions(name)
        .slice(-1)
        .map((version) => [key, version]),
    ),
  );
}

type ByArch = Partial<Record<'amd64' | 'arm64', string>>;

/** The var `checksums`. It leaves out upstream's manifests of Calico, which must match konverge's own checksums. */
export function checksums(): Record<string, string | ByArch> {
  const archives: Record<string, ByArch> = {};
  const manifests: Record<string, string> = {};
  for (const { name, version, arch, sha256 } of releases()) {
    const key = `${name}-${version}`;
    if (arch !== undefined) archives[key] = { ...archives[key], [arch]: sha256 };
    else if (!suppliedVersions('calico').includes(version)) manifests[key] = sha256;
  }
  return { ...archives, ...manifests };
}

/** The entries of the var `checksums` for Helm. */
export const helmChecksums = (): Record<string, ByArch> =>
  Object.fromEntries(
    lockedFiles().flatMap(([path, amd64]) => {
      const [, version] = /^helm\/helm-v([\d.]+)-linux-amd64\.tar\.gz$/.exec(path) ?? [];
      return version === undefined ? [] : [[`helm-${version}`, { amd64 }]];
    }),
  );
