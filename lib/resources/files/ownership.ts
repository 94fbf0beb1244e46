import { badInput } from '../../core/errors.ts';
import { type Script, sh } from '../../script/sh.ts';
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
}

export interface OwnershipOptions {
  readonly mode?: number;
  /** A name or numeric id. Default: root. */
  readonly owner?: string;
  readonly group?: string;
}

/** Applies the defaults. @throws BadInput for a mode that is invalid for chmod(2) or was meant to be octal */
export const resolveOwnership = (options: OwnershipOptions, mode: number): Ownership => ({
  mode: validateMode(options.mode ?? mode),
  owner: options.owner ?? 'root',
  group: options.group ?? 'root',
});

/** Common modes written without the `0o` prefix. Decimal 644 would be mode 01204. */
const decimalTypos = new Set([
  400, 440, 444, 500, 550, 555, 600, 640, 644, 660, 664, 666, 700, 750, 755, 770, 775, 777, 1777,
]);

function validateMode(mode: number): number {
  if (!decimalTypos.has(mode) && Number.isInteger(mode) && mode >= 0 && mode <= 0o7777) return mode;
  const fix = `write it in octal: 0o${String(mode).replace(/^0o?/, '')}`;
  throw badInput(`${mode} is not a valid file mode`, { fix });
}

/** Formats a mode as `0644`. */
export const formatMode = (mode: number): string => mode.toString(8).padStart(4, '0');
/**
 * Sets the owner and mode of `target`, a shell word. The mode has five digits, because with four GNU chmod(1) keeps a
 * directory's setgid bit. The owner is set first, because chown(2) clears the setuid and setgid bits of files.
 */
export const chownAndChmod = ({ mode, owner, group }: Ownership, target: Script): Script =>
  sh`chown ${`${owner}:${group}`} ${target} && chmod ${formatMode(mode).padStart(5, '0')} ${target}`;

/** Formats as `0644 root:root`. */
export const formatOwnership = (desired: Ownership): string =>
  `${formatMode(desired.mode)} ${desired.owner}:${desired.group}`;

export function ownershipChanges(current: Attributes, desired: Ownership): readonly Change[] {
  const changes: Change[] = [];
  if (current.mode !== desired.mode)
    changes.push({ path: 'mode', from: formatMode(current.mode), to: formatMode(desired.mode) });
  if (current.owner !== desired.owner && current.uid !== desired.owner) {
    changes.push({ path: 'owner', from: current.owner, to: desired.owner });
  }
  if (current.group !== desired.group && current.gid !== desired.group) {
    changes.push({ path: 'group', from: current.group, to: desired.group });
  }
  return changes;
}
