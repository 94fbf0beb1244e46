// The faults of a file system that is mounted as /etc/fstab says, but does not work as that suggests.

import { type Fault, fault } from '../../core/faults.ts';
import { type Script, sh } from '../../script/sh.ts';
import { escapeOctal, type FstabEntry, isSameSource, unescapeOctal } from './fstab.ts';
import { isBind } from './mount-apply.ts';
import { findIgnoredOptions } from './remount.ts';

/** A line of /proc/self/mountinfo (proc(5)). */
interface KernelMount {
  readonly id: string;
  readonly parent: string;
  readonly path: string;
  readonly source: string;
  readonly flags: readonly string[];
  /** The options of the file system itself. */
  readonly options: string;
}

/** Prints the mounts at `path` and at the directories above it. */
export function printMounts(path: string): Script {
  const steps = path.split('/');
  const paths = steps.map((_, i) => escapeOctal(steps.slice(0, i + 1).join('/') || '/'));
  return sh`grep -F ${paths.flatMap((each) => ['-e', ` ${each} r`])} /proc/self/mountinfo`;
}

export const coveredFilesMark = 'not-empty';

/**
 * Prints the mark if the mount would hide files. Empty directories, `lost+found` and the unchanged files of a new home
 * do not count. It does not list a mount point, which could start an automount.
 */
export const findCoveredFiles = ({ source, path }: FstabEntry): Script =>
  sh`if ! findmnt -M ${path} >/dev/null && [ ! ${source} -ef ${path} ]; then
  timeout 5 find ${`${path}/`} -path ${`${path}/lost+found`} -prune -o ! -type d -print | while IFS= read -r file; do
    if [ ! -f "$file" ] || ! cmp -s "$file" /etc/skel/"\${file#${`${path}/`}}"; then echo ${coveredFilesMark}; break; fi
  done
fi`;

/** The first two are mounted to cover a directory, and an overlay can show the files below it. */
export const isMeantToCover = ({ type }: FstabEntry): boolean => ['tmpfs', 'ramfs', 'overlay'].includes(type);

export const hiddenFiles = (path: string): Fault =>
  fault('mount-hides-files', {
    message: `${path} has files, which the mount would hide`,
    fix: 'move them to the new file system while it is mounted elsewhere; accept mount-hides-files if they are not needed',
  });

function parseMount(row: string): KernelMount {
  const fields = row.split(' ');
  const [id = '', parent = '', , , path = '', flags = ''] = fields;
  return {
    id,
    parent,
    path: unescapeOctal(path),
    source: unescapeOctal(fields.at(-2) ?? ''),
    flags: flags.split(','),
    options: fields.at(-1) ?? '',
  };
}

/** `rows` is the output of `printMounts`. */
export function describeMount(entry: FstabEntry, rows: readonly string[]): readonly Fault[] {
  const mounts = rows.map(parseMount);
  const live = mounts.findLast((mount) => mount.path === entry.path);
  return [live && findFault(entry, live, mounts)].filter((found) => found !== undefined);
}

function findFault(entry: FstabEntry, live: KernelMount, mounts: readonly KernelMount[]): Fault | undefined {
  const { path } = entry;
  const mountAgain = `stop what uses it, and run \`umount ${path} && mount ${path}\``;

  const cover = findCover(live, mounts);
  if (cover !== undefined) {
    return fault('mount-hidden', {
      message: `${path} is hidden by the later mount at ${cover.path}`,
      fix: `unmount both, and mount ${cover.path} first; declare it first, and list it first in /etc/fstab`,
    });
  }

  if (hasOtherSource(entry, live)) {
    const message = `${path} is mounted from ${live.source}, unlike /etc/fstab`;
    return fault('mount-source-differs', { message, fix: mountAgain });
  }

  if (isUnexpectedlyReadOnly(entry, live)) {
    const fix = 'look for errors of its file system with dmesg, or add ro to its options';
    return fault('mount-read-only', { message: `${path} is read-only`, fix });
  }

  const ignored = findIgnoredOptions(entry, undefined, live.options);
  const differing = [...ignored, ...findOtherSize(entry, live)];
  if (differing.length === 0) return undefined;

  const repair = ignored.length === 0 ? `run \`mount -o remount ${path}\`` : `${mountAgain}, which empties a tmpfs`;
  return fault('mount-options-differ', {
    message: `${path} has ${differing.join(',')}, unlike /etc/fstab`,
    fix: `${repair}; or set mounted: 'any' to wait for the next boot`,
  });
}

/** Returns a mount on a directory above `mount`, or above a mount that it lies on. */
function findCover(mount: KernelMount, mounts: readonly KernelMount[]): KernelMount | undefined {
  const others = mounts.filter(({ id }) => id !== mount.id);
  const isAbove = ({ path }: KernelMount): boolean => mount.path.startsWith(`${path}/`);
  const below = others.find(({ id }) => id === mount.parent);
  return others.find((other) => other.parent === mount.parent && isAbove(other)) ?? (below && findCover(below, others));
}

/** Of the file systems that the probe finds by their type, these report their source as it was given. */
const typesWithSource: ReadonlySet<string> = new Set(['9p', 'fuse.sshfs', 'virtiofs', 'zfs']);

const hasOtherSource = ({ source, type, options }: FstabEntry, live: KernelMount): boolean =>
  typesWithSource.has(type) && !/(^|,)fsname=/.test(options) && !isSameSource(source, live.source);

const readOnlyTypes: ReadonlySet<string> = new Set(['auto', 'cramfs', 'erofs', 'iso9660', 'squashfs', 'udf']);

/** The program of a FUSE file system decides that itself, and an overlay needs an upper directory to write to. */
const isReadOnlyByDesign = ({ type, options }: FstabEntry): boolean =>
  type.startsWith('fuse') || (type === 'overlay' && !options.includes('upperdir='));

/** After an error, the kernel makes the file system read-only, and its mounts keep the flag `rw`. */
const isUnexpectedlyReadOnly = (entry: FstabEntry, { flags, options }: KernelMount): boolean =>
  [...flags, ...options.split(',')].includes('ro') &&
  !entry.options.split(',').includes('ro') &&
  !readOnlyTypes.has(entry.type) &&
  !isReadOnlyByDesign(entry) &&
  !isBind(entry);

/** The kernel rounds the size of a tmpfs up to whole pages. */
const largestPage = 64 * 1024;

function findOtherSize({ type, options }: FstabEntry, live: KernelMount): readonly string[] {
  const [wanted, actual] = [options, live.options].map(parseSize);
  if (type !== 'tmpfs' || wanted === undefined || actual === undefined) return [];
  return Math.abs(actual - wanted) < largestPage ? [] : [`size=${actual / 1024}k`];
}

/** Returns undefined for a percentage. */
function parseSize(options: string): number | undefined {
  const [, digits, unit = ''] = /(?:^|,)size=(\d+)([kmg]?)(?:,|$)/i.exec(options) ?? [];
  return digits === undefined ? undefined : Number(digits) * 1024 ** ['', 'k', 'm', 'g'].indexOf(unit.toLowerCase());
}
