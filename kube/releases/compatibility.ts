import type { Diagnostic } from '../../lib/core/errors.ts';
import { compareVersions, isAtLeast, minorVersion, parseVersion } from '../../lib/core/version.ts';
import { findDefaults, knownMinor, knownMinors, newestKnownMinor, nextMinor, type ReleaseSet } from './catalogue.ts';
import { findSecurityFix } from './security-fixes.ts';

type Versions = Omit<ReleaseSet, 'pause'>;

/** A problem with the version of one component. It is a note if the combination is untested but may work. */
type VersionProblem = Diagnostic & { readonly component: keyof ReleaseSet; readonly severity?: 'note' };

// The Kubernetes minor versions that each Calico version is tested with: docs.tigera.io, "System requirements".
const calicoTested: Readonly<Record<string, readonly [number, number]>> = {
  '3.26': [24, 28],
  '3.27': [27, 29],
  '3.28': [27, 30],
  '3.29': [29, 32],
  '3.30': [31, 35],
  '3.31': [32, 35],
  '3.32': [34, 36],
  '3.33': [35, 37],
};

/** The first release that fixes GHSA-4c29-8rgm-jvjj (CVE-2026-33747 and CVE-2026-33748). */
const safeBuildkit = '0.28.1';

const suggest = (version: string): string => `use ${version}, or remove it to use the default for versions.kubernetes`;

/** On a running cluster, the advice to use an older default would be a downgrade. */
const keepNewer = (fallback: string): string =>
  `keep it on a running cluster, and upgrade Kubernetes; for a new cluster, remove it to use ${fallback}`;

/** The requirements of a version outside the catalogue are not confirmed, so they refuse nothing. */
const noteIfUnknown = (kubernetes: string): Pick<VersionProblem, 'severity'> =>
  knownMinor(kubernetes) === undefined ? { severity: 'note' } : {};

/**
 * Checks containerd against its upstream support matrix. A version outside the matrix is refused only if the kubelet cannot
 * use it: it needs CRI v1, which containerd has since 1.6. Before Kubernetes 1.39 it also works with containerd 1.x (KEP-4033).
 */
export function checkContainerdVersion({ kubernetes, containerd }: Versions): VersionProblem[] {
  const defaults = findDefaults(kubernetes)?.set;
  const target = `Kubernetes ${minorVersion(kubernetes)}`;
  const required = isAtLeast(kubernetes, '1.39') ? '2.0' : '1.6';
  if (defaults !== undefined && !isAtLeast(containerd, required)) {
    const message = `${containerd} is too old for ${target}, which needs ${required} or later`;
    return [{ component: 'containerd', message, fix: suggest(defaults.containerd), ...noteIfUnknown(kubernetes) }];
  }
  const minor = knownMinor(kubernetes);
  if (minor === undefined) return [];
  const minimum = minor.containerd.find((version) => minorVersion(version) === minorVersion(containerd));
  if (minimum !== undefined && isAtLeast(containerd, minimum)) return [];
  const isDefaultOlder = compareVersions(minor.set.containerd, containerd) < 0;
  const upgrade = minimum === undefined ? keepNewer(minor.set.containerd) : `use ${minimum} or a later patch release`;
  const problem = { component: 'containerd', fix: isDefaultOlder ? upgrade : suggest(minor.set.containerd) } as const;
  const isNewer = minimum === undefined && compareVersions(containerd, minor.containerd.at(-1) ?? '0') > 0;
  const message = isNewer
    ? `${containerd} was not tested with ${target}`
    : `${containerd} is not supported upstream with ${target}, which is tested with ${minimum ?? minor.containerd.join(' or ')} or later`;
  return [{ ...problem, message, severity: 'note' }];
}

/** Checks an external etcd against the minimum that kubeadm's preflight enforces. */
export function checkEtcdVersion({ kubernetes, etcd }: Versions): VersionProblem[] {
  const minor = findDefaults(kubernetes);
  const minimum = Object.entries(minor?.etcd ?? {}).findLast(([patch]) => isAtLeast(kubernetes, patch))?.[1];
  if (minor === undefined || minimum === undefined || isAtLeast(etcd, minimum)) return [];
  const message = `${etcd} is too old: kubeadm ${kubernetes} requires ${minimum} or later`;
  return [{ component: 'etcd', message, fix: suggest(minor.set.etcd), ...noteIfUnknown(kubernetes) }];
}

export function checkCalicoVersion({ kubernetes, calico }: Versions): VersionProblem[] {
  const [low, high] = calicoTested[minorVersion(calico)] ?? [0, Number.POSITIVE_INFINITY];
  const { minor } = parseVersion(kubernetes);
  if (minor >= low && minor <= high) return [];
  const message = `Calico ${calico} is tested with Kubernetes 1.${low} to 1.${high}, not 1.${minor}`;
  const fallback = findDefaults(kubernetes)?.set.calico;
  const fix = minor < low && fallback !== undefined ? keepNewer(fallback) : suggestTestedCalico(minor, fallback);
  return [{ component: 'calico', message, fix, severity: 'note' }];
}

/** The default is good advice only if it is tested with this minor version of Kubernetes. */
function suggestTestedCalico(minor: number, fallback: string | undefined): string {
  const tested = Object.entries(calicoTested)
    .filter(([, [low, high]]) => minor >= low && minor <= high)
    .map(([calico]) => calico);
  if (fallback !== undefined && tested.includes(minorVersion(fallback))) return suggest(fallback);
  return `use a Calico release that supports 1.${minor}${tested.length === 0 ? '' : `, such as ${tested[0]}`}`;
}

/** Warns about BuildKit releases in which a build can escape its sandbox. */
export function checkBuildkitVersion({ buildkit }: Pick<Versions, 'buildkit'>): VersionProblem[] {
  if (isAtLeast(buildkit, safeBuildkit)) return [];
  const message = `${buildkit} is vulnerable to CVE-2026-33747 and CVE-2026-33748`;
  const fixed = findSecurityFix('buildkit', buildkit)?.version ?? safeBuildkit;
  return [{ component: 'buildkit', message, fix: `use ${fixed} or later`, severity: 'note' }];
}

/** Warns if crictl is more than three minor versions behind, because it may lack newer CRI features. */
export function checkCrictlVersion({ kubernetes, crictl }: Versions): VersionProblem[] {
  if (findDefaults(kubernetes) === undefined || parseVersion(crictl).minor >= parseVersion(kubernetes).minor - 3)
    return [];
  const message = `${crictl} is outdated for Kubernetes ${minorVersion(kubernetes)}`;
  return [{ component: 'crictl', message, fix: `use a ${minorVersion(kubernetes)} release`, severity: 'note' }];
}

/** Refuses a Kubernetes version older than the catalogue, whose APIs the roles no longer support. A newer one gets a note. */
export function checkKubernetesVersion({ kubernetes }: Pick<Versions, 'kubernetes'>): VersionProblem[] {
  if (knownMinor(kubernetes) !== undefined) return [];
  if (minorVersion(kubernetes) === nextMinor) {
    const message = `Kubernetes ${nextMinor} is not in the catalogue, so it gets the defaults of ${newestKnownMinor}, which are not tested with it`;
    const fix = `try it on a test cluster first, or update konverge to a release that lists ${nextMinor}`;
    return [{ component: 'kubernetes', message, fix, severity: 'note' }];
  }
  const oldest = knownMinors()[0]?.[0] ?? '';
  const problem = { component: 'kubernetes', fix: 'choose a version that `npx konverge releases` lists' } as const;
  const subject = `Kubernetes ${minorVersion(kubernetes)}`;
  return isAtLeast(kubernetes, oldest)
    ? [{ ...problem, message: `${subject} is not in the catalogue, so compatibility is not checked`, severity: 'note' }]
    : [{ ...problem, message: `${subject} is too old: konverge supports ${oldest} and later` }];
}

/** A release that must not be installed. */
export interface Defect extends Diagnostic {
  readonly component: 'containerd' | 'etcd';
  readonly version: string;
}

interface StackedVersions {
  readonly kubernetes: string;
  readonly containerd: string;
  /** The version of a pinned etcd image. */
  readonly etcd: string | undefined;
}

const isBetween = (version: string, first: string, fixed: string): boolean =>
  isAtLeast(version, first) && !isAtLeast(version, fixed);

/** Lists the releases with which a backup of stacked etcd cannot be restored. */
export function findBackupDefects({ kubernetes, containerd, etcd: pinned }: StackedVersions): readonly Defect[] {
  const defects: Defect[] = [];
  // https://github.com/containerd/containerd/issues/12549
  if (isBetween(containerd, '2.2.0', '2.2.2')) {
    defects.push({
      component: 'containerd',
      version: containerd,
      message: `containerd ${containerd} cannot mount images, so a backup cannot be restored while etcd is down`,
      fix: 'set versions.containerd to 2.2.2 or later; on an existing cluster, then run npx konverge upgrade',
    });
  }
  // Kubernetes built these images itself. From 3.6.5 on, they are etcd's own and contain etcdutl.
  const etcd = pinned ?? (isBetween(kubernetes, '1.34.0', '1.34.2') ? '3.6.4' : undefined);
  if (etcd !== undefined && isBetween(etcd, '3.6.0', '3.6.5')) {
    const remedy = pinned === undefined ? 'versions.kubernetes to 1.34.2' : 'kubeadm.etcdImage.imageTag to 3.6.5-0';
    defects.push({
      component: 'etcd',
      version: etcd,
      message: `the image of etcd ${etcd} has no etcdutl, so a backup can be neither verified nor restored`,
      fix: `set ${remedy} or later; on an existing cluster, then run npx konverge ${pinned === undefined ? 'upgrade' : 'site'}`,
    });
  }
  return defects;
}
