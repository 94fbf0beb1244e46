import type { Problem } from '../../lib/index.ts';
import {
  checkBuildkitVersion,
  checkCalicoVersion,
  checkContainerdVersion,
  checkCrictlVersion,
  checkEtcdVersion,
  checkKubernetesVersion,
} from '../../releases/index.ts';
import { namedMirrors } from '../artifacts/mirrors.ts';
import { lockFix } from '../artifacts/pins.ts';
import { listReleaseProblems } from '../artifacts/release-problems.ts';
import {
  type Artifact,
  calicoManifestName,
  checksumKey,
  findCalicoManifest,
  findChecksum,
  hasChecksum,
  listArtifacts,
} from '../artifacts/sources.ts';
import type { ClusterVars } from '../schema/index.ts';
import { pluginName } from '../schema/plugin-name.ts';
import type { ClusterCheck } from './topology.ts';

/** Checks that every download has a checksum. */
export const checkChecksums: ClusterCheck = (hosts) =>
  hosts.flatMap(({ name: host, vars }) => {
    const files = listArtifacts(vars).map((name) => checkChecksum(name, checksumKey(name, vars), vars));
    const manifest = `${calicoManifestName(vars)}-${vars.versions.calico}`;
    const calico = pluginName(vars) === 'calico' ? [checkChecksum('calico', manifest, vars)] : [];
    return [...files, ...calico].flatMap((problem) => (problem === undefined ? [] : [{ ...problem, host }]));
  });

/** Checks that a custom mirror covers Calico if that is the network plugin. */
export const checkCalicoMirror: ClusterCheck = (hosts) =>
  hosts.flatMap(({ name: host, vars }) => {
    const { mirror } = vars;
    if (typeof mirror === 'string' || pluginName(vars) !== 'calico') return [];
    return (['calicoImages', 'calicoManifests'] as const)
      .filter((key) => mirror[key] === '')
      .map((key) => ({
        path: ['mirror', key],
        host,
        message: 'is missing, but the network plugin is Calico',
        fix: `set it to your mirror of ${namedMirrors.upstream[key]}`,
      }));
  });

/** Checks that the tag of the pause image is known, because containerd must use the same image as kubeadm. */
export const checkPauseImage: ClusterCheck = (hosts) =>
  hosts
    .filter(({ vars }) => vars.versions.pause === undefined)
    .map(({ name, vars }) => ({
      path: ['versions', 'kubernetes'],
      host: name,
      message: `the pause image of Kubernetes ${vars.versions.kubernetes} is not known`,
      fix: "set versions.pause to the tag that 'kubeadm config images list' prints",
    }));

function checkChecksum(version: Artifact | 'calico', key: string, vars: ClusterVars): Problem | undefined {
  const sum = findChecksum(key, vars);
  if (sum !== undefined) {
    const message = checkChecksumShape(sum, version === 'calico' ? 'manifest' : 'release');
    const fix = `remove it from checksums, and ${lockFix(vars)}`;
    return message === undefined ? undefined : { path: ['checksums', key], message, fix };
  }
  const isPinned = version === 'calico' ? findCalicoManifest(vars) !== undefined : hasChecksum(version, vars);
  if (isPinned) return undefined;
  return { path: ['versions', version], message: `no sha256 is known for ${key}`, fix: lockFix(vars) };
}

function checkChecksumShape(sum: string | object, kind: 'release' | 'manifest'): string | undefined {
  if (kind === 'manifest')
    return typeof sum === 'string'
      ? undefined
      : 'must be a single checksum, because a manifest is the same on all architectures';
  if (typeof sum === 'string') return 'must have one checksum per architecture';
  return Object.values(sum).some((value) => value !== undefined) ? undefined : 'must have amd64 or arm64';
}

/** Checks that the versions of the enabled components are compatible. Versions can differ between hosts. */
export const checkVersions: ClusterCheck = (hosts) =>
  hosts.flatMap(({ name: host, vars }) =>
    [...findVersionProblems(vars), ...listReleaseProblems(vars)].map((problem) => ({ ...problem, host })),
  );

function findVersionProblems({ versions, cluster, network, calico, buildkit }: ClusterVars): readonly Problem[] {
  return [
    ...checkKubernetesVersion(versions),
    ...checkContainerdVersion(versions),
    ...checkCrictlVersion(versions),
    ...(cluster.etcd === 'external' ? checkEtcdVersion(versions) : []),
    ...(pluginName({ network, calico }) === 'calico' ? checkCalicoVersion(versions) : []),
    ...(buildkit.enabled ? checkBuildkitVersion(versions) : []),
  ].map(({ component, ...problem }) => ({ path: ['versions', component], ...problem }));
}
