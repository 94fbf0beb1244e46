import { getOwn } from '../../lib/core/objects.ts';
import { isAtLeast, minorVersion } from '../../lib/core/version.ts';

interface SecurityReleases {
  /** The latest release with security fixes of each maintained minor version, newest first. */
  readonly versions: readonly string[];
  readonly advisory?: string;
}

/** By key of the var `versions`. A release becomes a default once its checksums are confirmed. */
export const securityFixes: Readonly<Record<'containerd' | 'runc', SecurityReleases>> = {
  containerd: { versions: ['2.3.7', '2.2.10', '2.0.14', '1.7.36'] },
  runc: { versions: ['1.5.3', '1.4.4', '1.3.7'], advisory: 'CVE-2026-119101' },
};

export interface SecurityFix {
  readonly version: string;
  /** For example, `the security fixes of 1.4.4 (CVE-2026-119101)`. */
  readonly description: string;
}

/** Returns the security release that `version` lacks. For a minor version without one, it is that of the next that has one. */
export function findSecurityFix(key: string, version: string): SecurityFix | undefined {
  const releases = getOwn<SecurityReleases>(securityFixes, key);
  const fixed = releases?.versions.findLast((release) => isAtLeast(release, minorVersion(version)));
  if (fixed === undefined || isAtLeast(version, fixed)) return undefined;
  const advisory = releases?.advisory === undefined ? '' : ` (${releases.advisory})`;
  return { version: fixed, description: `the security fixes of ${fixed}${advisory}` };
}
