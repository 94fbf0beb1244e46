import { badInput } from '../../core/errors.ts';
import { checkHostData } from '../../core/host-data.ts';
import { type Script, sh } from '../../script/sh.ts';
import { isWithoutRoot } from '../../script/state-dir.ts';
import type { Change } from '../contract.ts';

/** The desired attributes of a file or directory. */
export interface Ownership {
  readonly mode: number;
  readonly owner: string;
  readonly group: string;
}

/** The current attributes from stat(1). Both names and ids are kept, because either may be specified. */
export interface Attributes extends Ownership {
  readonly uid: string;
  readonly gid: string;
  /** Set by a probe with `withFindings`. */
  readonly findings?: readonly string[];
}

export interface OwnershipOptions {
  /** The permission bits as an octal number, such as 0o640. */
  readonly mode?: number | undefined;
  /** A name or numeric id. By default, an existing path keeps its owner, and a new one belongs to root. */
  readonly owner?: string | undefined;
  /** A name or numeric id. */
  readonly group?: string | undefined;
}

/** Applies the defaults of a new path. @throws like `validateOwnership` */
export function resolveOwnership(options: OwnershipOptions, mode: number): Ownership {
  validateOwnership(options);
  return { mode: options.mode ?? mode, owner: options.owner ?? 'root', group: options.group ?? 'root' };
}

/** Built-in roles name all attributes, so that a run repairs each. Spread one of these first: `{ ...rootFile, content }`. */
export const rootFile: Ownership = { mode: 0o644, owner: 'root', group: 'root' };
export const rootDirectory: Ownership = { ...rootFile, mode: 0o755 };

/** @throws BadInput for a mode that is invalid for chmod(2) or was meant to be octal, and for an impossible name */
export function validateOwnership({ mode, owner, group }: OwnershipOptions): void {
  checkHostData('an owner or group', [owner, group]);
  if (mode !== undefined) validateMode(mode);
  for (const name of [owner, group]) {
    if (name === undefined || /^[^-:\n\0][^:\n\0]*$/.test(name)) continue;
    throw badInput(`${JSON.stringify(name)} is not the name of a user or group`, {
      fix: 'set `owner` and `group` separately, each to a name or numeric id',
    });
  }
}

/** Adds `x` for everybody who has `r`: 0640 becomes 0750. */
export const withSearchBits = (mode: number): number => mode | ((mode & 0o444) >> 2);

/** Common modes written without the `0o` prefix. Decimal 644 would be mode 01204. */
const decimalTypos = new Set([
  400, 440, 444, 500, 550, 555, 600, 640, 644, 660, 664, 666, 700, 750, 755, 770, 775, 777, 1777,
]);

function validateMode(mode: number): void {
  if (!decimalTypos.has(mode) && Number.isInteger(mode) && mode >= 0 && mode <= 0o7777) return;
  const fix = `write it in octal: 0o${String(mode).replace(/^0o?/, '')}`;
  throw badInput(`${mode} is not a valid file mode`, { fix });
}

/** Formats a mode as `0644`. */
export const formatMode = (mode: number): string => mode.toString(8).padStart(4, '0');

/** The mode has five digits, because with four GNU chmod(1) keeps a directory's setgid bit. */
export const chmodArgument = (mode: number): string => formatMode(mode).padStart(5, '0');

export const chownArgument = ({ owner = '', group }: OwnershipOptions): string =>
  group === undefined ? owner : `${owner}:${group}`;

/** Sets the owner and group, as far as they are given. Without root, it leaves out root, their default. */
export function setOwners({ owner, group }: OwnershipOptions, target: Script, flags: readonly string[] = []): Script {
  const chown = (owners: string): Script => (owners === '' ? sh`:` : sh`chown ${[...flags, owners]} ${target}`);
  const [ownOwner, ownGroup] = [owner, group].map((name) => (name === 'root' ? undefined : name));
  const all = chownArgument({ owner, group });
  const own = chownArgument({ owner: ownOwner, group: ownGroup });
  return all === own ? chown(all) : sh`if ${isWithoutRoot}; then ${chown(own)}; else ${chown(all)}; fi`;
}

/** Returns the group bits of a mode as `r-x`. */
export const groupBits = (mode: number): string =>
  ['r', 'w', 'x'].map((letter, i) => ((mode & (0o040 >> i)) === 0 ? '-' : letter)).join('');

/**
 * In a file with an ACL, chmod(1) sets only the mask, and the entry `group::` has the access of the file's group (acl(5)).
 * Without an ACL, this changes nothing.
 */
const setGroupEntry = (mode: number, target: Script): Script =>
  sh`{ setfacl -n -m ${`group::${groupBits(mode)}`} ${target} 2>/dev/null || :; }`;

/**
 * Sets the owner, group and mode of `target`, a shell word, as far as they are given. The owner is set first, because
 * chown(2) clears the setuid and setgid bits of files.
 */
export function chownAndChmod(desired: OwnershipOptions, target: Script): Script {
  const chown = setOwners(desired, target);
  if (desired.mode === undefined) return chown;
  return sh`${chown} && chmod ${chmodArgument(desired.mode)} ${target} && ${setGroupEntry(desired.mode, target)}`;
}

/** Like `chownAndChmod`, for a path that existed before. Its ACL changes only if its mode or group does. */
export function updateOwnership(desired: OwnershipOptions, target: Script): Script {
  const chown = setOwners(desired, target);
  if (desired.mode === undefined) return chown;
  const access = sh`"$(stat -L -c '%a %g' ${target})"`;
  return sh`old_access=${access} && ${chown} && chmod ${chmodArgument(desired.mode)} ${target} &&
{ [ "$old_access" = ${access} ] || ${setGroupEntry(desired.mode, target)}; }`;
}

/** Formats as `0644 root:root`, as far as the owner and group are given. */
export const formatOwnership = (desired: OwnershipOptions & Pick<Ownership, 'mode'>): string =>
  `${formatMode(desired.mode)} ${chownArgument(desired)}`.trimEnd();

/** Compares the attributes that are given. */
export function ownershipChanges(current: Attributes, desired: OwnershipOptions): readonly Change[] {
  const changes: Change[] = [];
  if (desired.mode !== undefined && current.mode !== desired.mode)
    changes.push({ path: 'mode', from: formatMode(current.mode), to: formatMode(desired.mode) });
  if (desired.owner !== undefined && current.owner !== desired.owner && current.uid !== desired.owner) {
    changes.push({ path: 'owner', from: current.owner, to: desired.owner });
  }
  if (desired.group !== undefined && current.group !== desired.group && current.gid !== desired.group) {
    changes.push({ path: 'group', from: current.group, to: desired.group });
  }
  const setsGroupEntry = changes.some(({ path }) => path !== 'owner');
  return setsGroupEntry ? [...changes, ...groupEntryChanges(current, desired)] : changes;
}

/** Exits 0 if the path has the attributes that are given. */
export function hasOwnership(path: string, { mode, owner, group }: OwnershipOptions): Script {
  const account = (name: string | undefined, asId: string): string =>
    /^\d+$/.test(name ?? '') ? asId : asId.toUpperCase();
  const fields = [
    { format: '%a', value: mode?.toString(8) },
    { format: account(owner, '%u'), value: owner },
    { format: account(group, '%g'), value: group },
  ].filter(({ value }) => value !== undefined);
  return sh`actual=$(stat -c ${fields.map(({ format }) => format).join(':')} ${path})
[ "$actual" = ${fields.map(({ value }) => value).join(':')} ]`;
}

/** `withAccessNotes` finds the current entry. */
function groupEntryChanges({ findings }: Attributes, { mode }: OwnershipOptions): readonly Change[] {
  const from = findings?.find((finding) => finding.startsWith('group::'));
  if (from === undefined || mode === undefined) return [];
  const to = `group::${groupBits(mode)}`;
  return from === to ? [] : [{ path: 'ACL', from, to, isDetail: true }];
}
