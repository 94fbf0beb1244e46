import type { Diagnostic } from '../../lib/index.ts';
import { compareVersions, getOwn, isAtLeast, minorVersion, parseVersion, problemIf } from '../../lib/internal.ts';

/** What etcd requires of all members before the first one moves to the next minor version. */
export interface EtcdPrerequisite {
  /** The oldest release from which the upgrade is safe. */
  readonly minimum: string;
  /** The release that older members pass through, as an archive for external etcd. */
  readonly release: string;
  /** The same for stacked etcd. registry.k8s.io does not have an image of every release. */
  readonly imageTag: string;
}

/**
 * By target minor version. Before 3.5.26, members that were removed can return in 3.6 as unreachable voters.
 * @see https://etcd.io/blog/2025/zombie_members_upgrade/
 * @see https://etcd.io/docs/v3.7/upgrades/upgrade_3_7/
 */
const prerequisites: Readonly<Record<string, EtcdPrerequisite>> = {
  '3.6': { minimum: '3.5.26', release: '3.5.33', imageTag: '3.5.32-0' },
  '3.7': { minimum: '3.6.11', release: '3.6.14', imageTag: '3.6.13-0' },
};

export const etcdPrerequisite = (target: string): EtcdPrerequisite | undefined =>
  getOwn(prerequisites, minorVersion(target));

/** Whether a member at `version` must pass through the intermediate release on its way to `target`. */
export function needsIntermediateEtcd(version: string, target: string): boolean {
  const minimum = etcdPrerequisite(target)?.minimum;
  return minimum !== undefined && minorVersion(version) === minorVersion(minimum) && !isAtLeast(version, minimum);
}

/** Returns `3.5.21` for the tags `3.5.21-0` and `v3.5.21`, or undefined if the tag names no version. */
export const parseEtcdTag = (tag: string | undefined): string | undefined => /^v?(3\.\d+\.\d+)/.exec(tag ?? '')?.[1];

/** Returns the version in the image tag of a static pod manifest, or undefined if there is none. */
export const parseEtcdManifestVersion = (manifest: string): string | undefined =>
  parseEtcdTag(/^[ -]*image: *\S*?:([\w.-]+)(?:@\S+)?["']? *$/m.exec(manifest)?.[1]);

/** Returns the minor version of the etcd image that kubeadm selects. */
export function kubeadmEtcdMinor(kubernetes: string): string {
  if (isAtLeast(kubernetes, '1.37')) return '3.7';
  return isAtLeast(kubernetes, '1.34') ? '3.6' : '3.5';
}

/** Reports a change that etcd does not support at all. `setting` is the var that selects `target`. */
export function checkEtcdUpgradePath(
  running: readonly string[],
  target: string,
  setting: string,
): readonly Diagnostic[] {
  const versions = running.toSorted(compareVersions);
  const [oldest = target, newest = target] = [versions[0], versions.at(-1)];
  const { minor } = parseVersion(target);
  if (parseVersion(newest).minor > minor) {
    const message = `etcd runs ${newest} and cannot be downgraded to ${target}`;
    return [{ message, fix: `set ${setting} to a ${minorVersion(newest)} release` }];
  }
  const next = parseVersion(oldest).minor + 1;
  if (minor <= next) return [];
  const message = `etcd runs ${oldest}: an upgrade to ${target} would skip a minor version`;
  return [{ message, fix: `set ${setting} to a 3.${next} release and upgrade to it first` }];
}

/** Reports members that have not passed through the intermediate release yet. */
export function checkEtcdPrerequisite(running: readonly string[], target: string): readonly Diagnostic[] {
  const outdated = running.find((version) => needsIntermediateEtcd(version, target));
  return problemIf(outdated !== undefined, {
    message: `etcd ${target} requires ${etcdPrerequisite(target)?.minimum} or later on every member first, but one runs ${outdated}`,
    fix: 'run npx konverge upgrade without --limit and --tags: it takes every member through such a release',
  });
}
