import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { describeFault, refuseFault } from '../../core/faults.ts';
import { lines, sh } from '../../script/sh.ts';
import type { Change, Resource, Writer } from '../contract.ts';
import { evidenceOf, settingsOf } from '../evidence.ts';
import { applyEdit, type Edit, editChanges } from '../files/edit.ts';
import { describeType } from '../files/path-probe.ts';
import { absolutePath } from '../files/paths.ts';
import { type Findings, findingsOf, withFindings } from '../findings.ts';
import { onlyRootCan } from '../needs-root.ts';
import { mountSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { entriesFor, type FstabEntry, formatEntry, isSameSource, setEntry } from './fstab.ts';
import { applyMount, isFoundByType, type MountAction, type MountState, mountProbe } from './mount-apply.ts';
import {
  coveredFilesMark,
  describeMount,
  findCoveredFiles,
  hiddenFiles,
  isMeantToCover,
  printMounts,
} from './mount-notes.ts';
import { remount } from './remount.ts';

export interface MountOptions {
  /** A device, `UUID=…`, `LABEL=…`, `server:/export`, an image file, or the directory of a bind mount. */
  readonly source: string;
  /** Such as `ext4`, `nfs` or `tmpfs`; `none` for a bind mount. */
  readonly type: string;
  /** Such as `['noatime', 'size=1g']`. Default: `defaults`. */
  readonly options?: readonly string[];
  /** The order in which fsck checks it at boot. Default: 0, which is never. */
  readonly pass?: number;
  /** `false` unmounts it, and `'any'` only manages the fstab entry. Default: true. */
  readonly mounted?: boolean | 'any';
}

/**
 * Mounts a file system and lists it in /etc/fstab. The entry is written only after the mount has succeeded, so that a
 * wrong one cannot stop the next boot. Changed options are applied with a remount.
 * @throws BadInput for an invalid option; Refused if something that fstab does not list is mounted there, or the mount would hide files
 * @example
 * ```ts
 * await ensure(mount('/srv/data', { source: 'LABEL=data', type: 'xfs', options: ['noatime', 'nofail'] }));
 * ```
 */
export function mount(path: string, options: MountOptions): Resource<MountState> {
  const entry = toEntry(absolutePath('mount', path), options);
  return mountResource('mount', path, entry, options.mounted ?? true);
}

/**
 * Unmounts a file system and removes it from /etc/fstab. The mount point stays.
 * @example
 * ```ts
 * await ensure(mountAbsent('/srv/data'));
 * ```
 */
export const mountAbsent = (path: string): Resource<MountState> => mountResource('mountAbsent', path, undefined, false);

function mountResource(
  kind: string,
  id: string,
  entry: FstabEntry | undefined,
  mounted: boolean | 'any',
): Resource<MountState> {
  const path = absolutePath(kind, id);
  if (path === '/' && mounted === false) throw badInput(`${kind} /: it cannot be unmounted`, { fix: 'check the path' });
  const edit: Edit = {
    action: entry === undefined ? 'remove from /etc/fstab' : 'update /etc/fstab',
    edit: (before) => setEntry(before, path, entry),
    create: 0o644,
  };
  const probe = mountProbe(path, entry);
  const subjects = path === '/' ? [] : [mountSubject(path)];
  return {
    ...kindWithTraits(kind, entry === undefined ? { absentSubjects: subjects } : { subjects }),
    id,
    needsRoot: onlyRootCan('manage mounts'),
    probe:
      entry === undefined
        ? probe
        : withFindings(probe, lines(printMounts(path), findCoveredFiles(entry)), (rows) =>
            mounted === true ? describeMount(entry, rows) : [],
          ),
    diff: (state) => [
      ...describeAction(planAction(state, entry, mounted), state, entry),
      ...editChanges(state.fstab, edit),
      ...(hidesFiles(state, path, mounted) ? [hideFiles] : []),
    ],
    // Unlike `refuse`, this follows the earlier resources of the call, which may move the files.
    async explain(host, changes, run) {
      if (!changes.includes(hideFiles) || entry === undefined || isMeantToCover(entry)) return changes;

      const found = hiddenFiles(path);
      const mayBeMoved = run?.check === true && run.earlier.length > 0;
      if (mayBeMoved) host.note?.(`may fail, unless a change repairs this: ${describeFault(found)}`, found.id);
      const error = mayBeMoved ? undefined : refuseFault(found);
      if (error !== undefined) throw error;
      return changes;
    },
    refuse: (state) => fstabError(state) ?? (mounted === 'any' ? undefined : foreignMountError(state, entry)),
    async apply(host, state) {
      const action = planAction(state, entry, mounted);
      if (action === 'remount' && entry !== undefined) await remount(host, entry, listed(state, path), state);
      else if (action !== undefined) await applyMount(host, action, path, entry);
      if (editChanges(state.fstab, edit).length > 0) await writeFstab(host, edit, state);
    },
    evidence: evidenceOf({ path, entry, mounted }),
    manages: settingsOf(`mount ${path}`, {
      entry: entry === undefined ? 'absent' : formatEntry(entry),
      mounted: mounted === 'any' ? undefined : mounted,
    }),
  };
}

function toEntry(path: string, { source, type, options = [], pass = 0 }: MountOptions): FstabEntry {
  const invalid = (what: string, fix: string): KonvergeError => badInput(`mount ${path}: ${what}`, { fix });
  const isLine = (text: string): boolean => typeof text === 'string' && /^\P{Cc}+$/u.test(text);
  if (!isLine(source) || source.startsWith('-')) throw invalid('source is not valid', 'use a source such as UUID=…');
  if (!isLine(type) || !/^\w[\w.-]*$/.test(type)) throw invalid('type is not valid', 'use a type such as ext4');
  if (type === 'swap')
    throw invalid('swap space has no mount point', 'use line() for /etc/fstab, and command() for swapon');
  if (!Array.isArray(options) || !options.every(isLine) || /(^|,)(,|remount(,|$))|,$|, /.test(options.join(','))) {
    throw invalid('options is not a list of mount options', "write it as ['noatime', 'size=1g']");
  }
  if (/(^|,)(pass|password2?|secret)=/.test(options.join(','))) {
    throw invalid('every user could read the password in its options', 'put it in a file, as with credentials=PATH');
  }
  if (!Number.isInteger(pass) || pass < 0) throw invalid(`pass is ${pass}`, 'use 0, 1 or 2');
  return { source, path, type, options: options.join(',') || 'defaults', dump: 0, pass };
}

const listed = ({ fstab }: MountState, path: string): FstabEntry | undefined =>
  entriesFor(fstab.content?.toString('latin1') ?? '', path).at(-1);

const hideFiles: Change = { path: 'hide the files in the directory', isDetail: true };

/** A new entry that is not mounted now hides them later, as at the next boot. */
const hidesFiles = (state: MountState & Findings, path: string, mounted: boolean | 'any'): boolean =>
  findingsOf(state).includes(coveredFilesMark) &&
  state.live === undefined &&
  (mounted === true || listed(state, path) === undefined);

function planAction(
  state: MountState,
  entry: FstabEntry | undefined,
  mounted: boolean | 'any',
): MountAction | undefined {
  const { live } = state;
  if (mounted === 'any') return undefined;
  if (!mounted || entry === undefined) return live === undefined ? undefined : 'unmount';
  if (live === undefined) return 'mount';
  if (!live.isDesired || hasNewSource(state, entry)) return 'replace';
  // The kernel reports the options of each file system in its own way, so most are compared with the old entry.
  const isOutdated = listed(state, entry.path)?.options !== entry.options;
  return isOutdated || requiredFlags(entry).some((flag) => !live.flags.includes(flag)) ? 'remount' : undefined;
}

/** The kernel may report the source of such a mount in any form, so it is compared with the old entry. */
function hasNewSource(state: MountState, entry: FstabEntry): boolean {
  const before = listed(state, entry.path);
  if (before === undefined || !isFoundByType(entry) || virtualTypes.has(entry.type)) return false;
  return ![before.source, state.live?.source ?? ''].some((source) => isSameSource(source, entry.source));
}

/** Their source is only a label, such as `tmpfs`, `shm` or `none`, and unmounting may destroy their contents. */
const virtualTypes: ReadonlySet<string> = new Set(
  `binder binfmt_misc bpf cgroup cgroup2 configfs debugfs devpts devtmpfs efivarfs fusectl hugetlbfs mqueue nfsd overlay
  proc pstore ramfs resctrl rpc_pipefs securityfs selinuxfs sysfs tmpfs tracefs`.split(/\s+/),
);

/** Each flag that the kernel reports as it is, and the options that cancel it. */
const comparableFlags: Readonly<Record<string, readonly string[]>> = {
  ro: ['rw'],
  rw: ['ro'],
  nosuid: ['suid'],
  nodev: ['dev'],
  noexec: ['exec'],
  noatime: ['atime', 'relatime', 'strictatime'],
};

function requiredFlags(entry: FstabEntry): readonly string[] {
  const options = entry.options.split(',');
  return Object.entries(comparableFlags)
    .filter(([flag, opposites]) => options.findLast((option) => option === flag || opposites.includes(option)) === flag)
    .map(([flag]) => flag);
}

function describeAction(
  action: MountAction | undefined,
  { live }: MountState,
  entry: FstabEntry | undefined,
): readonly Change[] {
  return [
    ...(action === 'unmount' || action === 'replace' ? [{ path: `unmount ${live?.source}` }] : []),
    ...(action === 'mount' || action === 'replace' ? [{ path: `mount ${entry?.source}` }] : []),
    ...(action === 'remount' ? [{ path: `remount with ${entry?.options}` }] : []),
  ];
}

function fstabError({ fstab }: MountState): KonvergeError | undefined {
  if (fstab.type === 'file' || fstab.type === 'absent') return undefined;
  return refused(`/etc/fstab is a ${describeType(fstab)}`, { fix: 'put a regular file there' });
}

function foreignMountError(state: MountState, entry: FstabEntry | undefined): KonvergeError | undefined {
  const { live } = state;
  if (entry === undefined || live === undefined || live.isDesired || listed(state, entry.path) !== undefined)
    return undefined;
  return refused(`${live.source} is mounted at ${entry.path}, and /etc/fstab does not list it`, {
    fix: 'unmount it first, or correct the source or the path',
  });
}

/** systemd generates its mount units from fstab, and would go on using the old ones. */
async function writeFstab(host: Writer, edit: Edit, { fstab }: MountState): Promise<void> {
  await applyEdit(host, '/etc/fstab', edit, fstab);
  await host.run(sh`[ ! -d /run/systemd/system ] || systemctl daemon-reload`, { what: 'systemctl daemon-reload' });
}
