import { hasProjectName, isProjectImage, isUnpublished } from '../../kube/etcd/image.ts';
import { checkStackedEtcdSettings } from '../../kube/etcd/stacked-version.ts';
import { parseEtcdTag } from '../../kube/etcd/versions.ts';
import {
  checkBuildkitVersion,
  checkCalicoVersion,
  checkContainerdVersion,
  checkCrictlVersion,
  checkEtcdVersion,
  checkKubernetesVersion,
  type Defect,
  findBackupDefects,
} from '../../kube/releases/index.ts';
import type { Problem } from '../../lib/index.ts';
import { familyOf, splitNetworks } from '../../lib/internal.ts';
import { allHosts, anywhere, type Feature, nodes, onEachHost } from '../core/feature.ts';
import { missingSourceFix, resolveMirror } from '../core/mirrors.ts';
import { lockFix } from '../core/pins.ts';
import { at, error, note } from '../core/problems.ts';
import { each } from '../core/rules.ts';
import {
  type Artifact,
  calicoManifestName,
  checksumKey,
  findCalicoManifest,
  findChecksum,
  hasChecksum,
  listArtifacts,
} from '../core/sources.ts';
import { bundleFolder, bundlePort, type ClusterHost } from '../core/topology.ts';
import type { ClusterVars } from '../vars.ts';

/** Checks that every download has a checksum. */
function checkChecksums(vars: ClusterVars): readonly Problem[] {
  const manifest = `${calicoManifestName(vars)}-${vars.versions.calico}`;
  return [
    ...listArtifacts(vars).flatMap((name) => checkChecksum(name, checksumKey(name, vars), vars)),
    ...(vars.network.plugin === 'calico' ? checkChecksum('calico', manifest, vars) : []),
  ];
}

/** Checks that a custom mirror covers Calico if that is the network plugin. */
function checkCalicoMirror(vars: ClusterVars): readonly Problem[] {
  const { mirror } = vars;
  if (typeof mirror === 'string' || mirror.extends !== undefined || vars.network.plugin !== 'calico') return [];
  return (['calicoImages', 'calicoManifests'] as const).flatMap((key) => {
    const fix = missingSourceFix(key);
    return at(['mirror', key], mirror[key] === '' && error('is missing, but the network plugin is Calico', fix));
  });
}

/** Checks that the tag of the pause image is known, because containerd must use the same image as kubeadm. */
function checkPauseImage({ versions }: ClusterVars): readonly Problem[] {
  const message = `the pause image of Kubernetes ${versions.kubernetes} is not known`;
  const fix = "set versions.pause to the tag that 'kubeadm config images list' prints";
  return at(['versions', 'kubernetes'], versions.pause === undefined && error(message, fix));
}

function checkChecksum(version: Artifact | 'calico', key: string, vars: ClusterVars): readonly Problem[] {
  const sum = findChecksum(key, vars);
  if (sum !== undefined) {
    const message = checkChecksumShape(sum, version === 'calico' ? 'manifest' : 'release');
    return at(
      ['checksums', key],
      message !== undefined && error(message, `remove it from checksums, and ${lockFix(vars)}`),
    );
  }
  const isPinned = version === 'calico' ? findCalicoManifest(vars) !== undefined : hasChecksum(version, vars);
  return at(['versions', version], !isPinned && error(`no sha256 is known for ${key}`, lockFix(vars)));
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
function checkVersions({ versions, cluster, network, buildkit }: ClusterVars): readonly Problem[] {
  return [
    ...checkKubernetesVersion(versions),
    ...checkContainerdVersion(versions),
    ...checkCrictlVersion(versions),
    ...(cluster.etcd === 'external' ? checkEtcdVersion(versions) : []),
    ...(network.plugin === 'calico' ? checkCalicoVersion(versions) : []),
    ...(buildkit.enabled === true ? checkBuildkitVersion(versions) : []),
  ].map(({ component, ...problem }) => ({ path: ['versions', component], ...problem }));
}

export function listBackupDefects({ cluster, versions, kubeadm }: ClusterVars): readonly Defect[] {
  if (cluster.etcd === 'external') return [];
  const defects = findBackupDefects({ ...versions, etcd: parseEtcdTag(kubeadm.etcdImage.imageTag) });
  // Only the images that Kubernetes built lack etcdutl.
  return isProjectImage(kubeadm.etcdImage) ? defects.filter(({ component }) => component !== 'etcd') : defects;
}

/** A mirror can have any tag, so this is only a note. */
function checkEtcdMirror({ cluster, kubeadm: { etcdImage } }: ClusterVars): readonly Problem[] {
  const isDoubtful = hasProjectName(etcdImage) && etcdImage.imageTag === undefined && !isUnpublished(etcdImage);
  const problem = note(
    "a mirror of the etcd project's images lacks the tags that kubeadm selects, such as 3.6.5-0",
    'remove it, or set imageTag to a tag such as v3.6.14',
  );
  return at(['kubeadm', 'etcdImage', 'imageRepository'], cluster.etcd !== 'external' && isDoubtful && problem);
}

/**
 * Checks the releases that stacked etcd depends on. A defect is only a note here, because a cluster that has it must
 * stay manageable; role release-preflight refuses to install it.
 */
function checkReleases(vars: ClusterVars): readonly Problem[] {
  const { cluster, versions, kubeadm } = vars;
  if (cluster.etcd === 'external') return [];
  const etcd = { image: kubeadm.etcdImage };
  return [
    ...checkStackedEtcdSettings({ version: versions.kubernetes, etcd }).map((problem) => ({
      ...problem,
      path: ['kubeadm', 'etcdImage', etcd.image.imageTag === undefined ? 'imageRepository' : 'imageTag'],
    })),
    ...listBackupDefects(vars).flatMap(({ message, fix }) => at(['versions'], note(message, fix))),
  ];
}

function describeImageSources(vars: ClusterVars): string {
  const { imageRepository, calicoImages, imageLayout = '' } = resolveMirror(vars);
  return `${imageRepository} ${calicoImages} ${imageLayout}`.trim();
}

const listMirrorNetworks = ({ cluster, bundle }: ClusterVars): string[] => [
  ...splitNetworks(cluster.nodeNetwork).filter((network) => familyOf(network) === 'IPv4'),
  ...(bundle?.clients ?? []),
];

export const bundleRoleVars = {
  bundleVerify: () => ({ folder: bundleFolder }),
  mirror: (host: ClusterHost) => ({
    folder: bundleFolder,
    port: bundlePort(host),
    networks: listMirrorNetworks(host.vars),
  }),
};

export const downloadsFeature: Feature = {
  effects: {
    'versions.kubernetes': {
      scope: nodes,
      read: ({ versions }) => versions.kubernetes,
      ifDifferent: () => note('verify expects one version on all nodes', 'set it only in all.yaml'),
    },

    mirror: {
      scope: allHosts,
      read: describeImageSources,
      ifDifferent: () =>
        note(
          "all nodes run kube-proxy and Calico from the control plane's image repositories",
          'use the same repositories and imageLayout on all hosts',
        ),
    },
    ...each('bundle kubernetesKeyUrl checksums', anywhere),
  },
  checks: [checkCalicoMirror, checkChecksums, checkPauseImage, checkVersions, checkReleases, checkEtcdMirror].map(
    (check) => onEachHost(check),
  ),
};
