// Finds options that a remount has accepted without applying them.

import type { FstabEntry } from './fstab.ts';

/** The options that tmpfs, vfat and others read only at the first mount, each with the base of its number. */
const bases: Readonly<Record<string, number>> = { mode: 8, umask: 8, dmask: 8, fmask: 8, uid: 10, gid: 10 };

/** The kernel does not report an option that has its default. */
const tmpfsDefaults = 'mode=1777,uid=0,gid=0';

/** Returns the live options, such as `mode=700`, that differ from `desired`. `before` is the fstab entry that it replaces. */
export function findIgnoredOptions(
  desired: FstabEntry,
  before: FstabEntry | undefined,
  live: string,
): readonly string[] {
  const defaults = desired.type === 'tmpfs' ? tmpfsDefaults : '';
  return Object.entries(bases).flatMap(([key, base]) => {
    const read = (options = ''): string | undefined =>
      options
        .split(',')
        .findLast((option) => option.startsWith(`${key}=`))
        ?.slice(key.length + 1);
    const wanted = read(desired.options) ?? (read(before?.options) === undefined ? undefined : read(defaults));
    const actual = read(live) ?? read(defaults);
    // mount(8) resolves the name of a user or group, so only numbers can be compared.
    if (wanted === undefined || actual === undefined || !/^\d+$/.test(wanted)) return [];
    return Number.parseInt(wanted, base) === Number.parseInt(actual, base) ? [] : [`${key}=${actual}`];
  });
}
