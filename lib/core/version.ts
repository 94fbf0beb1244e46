/** The numbers of a release such as `1.29.6`. A missing part is 0. */
export function parseVersion(version: string): Readonly<Record<'major' | 'minor' | 'patch', number>> {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map(Number);
  return { major, minor, patch };
}

/** Compares numerically. The result is negative if `a` is older than `b`, and 0 if they are equal. */
export function compareVersions(a: string, b: string): number {
  const [left, right] = [parseVersion(a), parseVersion(b)];
  return left.major - right.major || left.minor - right.minor || left.patch - right.patch;
}

/** Whether `version` is `minimum` or newer. `minimum` may omit the patch number. */
export const isAtLeast = (version: string, minimum: string): boolean => compareVersions(version, minimum) >= 0;

/** `1.32.3` → `1.32` */
export const minorVersion = (version: string): string => version.split('.').slice(0, 2).join('.');
