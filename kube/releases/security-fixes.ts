import { getOwn } from '../../lib/core/objects.ts';
import { isAtLeast, minorVersion, parseVersion } from '../../lib/core/version.ts';

interface SecurityReleases {
  /** The latest release with security fixes of each maintained minor version, newest first. */
  readonly versions: readonly string[];
  readonly advisory?: string;
}

export type SecuredProgram = 'containerd' | 'runc' | 'calico' | 'buildkit' | 'helm';

/** By key of the var `versions`. A test requires that the defaults of each supported Kubernetes version have these fixes. */
export const securityFixes: Readonly<Record<SecuredProgram, SecurityReleases>> = {
  // 2.2 and 1.7 ended before the fixes of 2.3.9. 1.7.36 is the last release of containerd 1.
  containerd: { versions: ['2.4.4', '2.3.9', '2.0.15', '1.7.36'] },
  runc: { versions: ['1.6.1', '1.5.4', '1.4.5'], advisory: 'CVE-2026-151720' },
  // Calico marks no release as a security release. By its release-notes folder, these or earlier patches fix CVEs,
  // credentials in logs, or policies that were not enforced.
  calico: { versions: ['3.33.1', '3.32.4', '3.31.7'] },
  buildkit: { versions: ['0.35.2'] },
  helm: { versions: ['4.3.3', '3.22.2'] },
};

export const isSecuredProgram = (key: string): key is SecuredProgram => Object.hasOwn(securityFixes, key);

export interface SecurityFix {
  readonly version: string;
  /** For example, `the security fixes of 1.4.5 (CVE-2026-151720)`. */
  readonly description: string;
}

/**
 * Returns the security release that `version` lacks. For a minor version without one, it is that of the next that has one,
 * within the major version: Helm 3.22.2 has the fixes of 4.3.3.
 */
export function findSecurityFix(key: string, version: string): SecurityFix | undefined {
  const releases = getOwn<SecurityReleases>(securityFixes, key);
  const fixed = releases?.versions
    .filter((release) => parseVersion(release).major === parseVersion(version).major)
    .findLast((release) => isAtLeast(release, minorVersion(version)));
  if (fixed === undefined || isAtLeast(version, fixed)) return undefined;
  const advisory = releases?.advisory === undefined ? '' : ` (${releases.advisory})`;
  return { version: fixed, description: `the security fixes of ${fixed}${advisory}` };
}
