// The changes in containerd's behavior that upstream has backported to patch releases.

import { isAtLeast, minorVersion } from '../../lib/core/version.ts';

/** `releases` has the first release with the change of each minor version, newest first. Later minor versions have it too. */
function hasChange(version: string, releases: readonly [string, ...string[]]): boolean {
  const first = releases.find((release) => minorVersion(release) === minorVersion(version)) ?? releases[0];
  return isAtLeast(version, first);
}

/** Whether containerd screens the redirects of a pull, as its docs/destination-policy.md describes. */
export const hasDestinationPolicy = (version: string): boolean => hasChange(version, ['2.4.4', '2.3.9', '2.0.15']);

/** Whether its AppArmor profile has rules for the stacked label that Ubuntu's kernels give to the processes of an exec. */
export const allowsStackedLabel = (version: string): boolean => hasChange(version, ['2.4.3', '2.3.8', '2.0.15']);
