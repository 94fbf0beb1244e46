// The scripts for `Resource.needsRoot`. Each prints why the login user cannot make a change, or nothing.

import { lines, type Script, sh } from '../script/sh.ts';
import { rootStateDir } from '../script/state-dir.ts';
import type { Change } from './contract.ts';
import type { OwnershipOptions } from './files/ownership.ts';
import { parentDir } from './files/paths.ts';

/** Ends such a script if the user cannot even read the state, so that the resource may well be up to date. */
export const unreadableExitCode = 64;

const exitAsUnreadable = sh`exit ${unreadableExitCode}`;

/** For a resource that always needs root. @param action - such as `manage packages` */
export const onlyRootCan = (action: string) => (): Script => sh`printf 'only root can %s\n' ${action}`;

/** Like `onlyRootCan`, for a state that only root can read. */
export const onlyRootCanRead = (action: string) => (): Script => lines(onlyRootCan(action)(), exitAsUnreadable);

const isLoginUser = (user: string): Script => sh`{ [ ${user} = "$(id -u)" ] || [ ${user} = "$(id -un)" ]; }`;

/** For a resource that reads and changes the state as `user`. */
export const toActAs = (user: string | undefined): Script =>
  user === undefined ? sh`` : sh`${isLoginUser(user)} || { ${onlyRootCanRead(`act as the user ${user}`)()}; }`;

const toAssign = ({ owner, group }: OwnershipOptions): Script =>
  lines(
    owner === undefined ? sh`` : sh`${isLoginUser(owner)} || ${onlyRootCan(`give a file to the user ${owner}`)()}`,
    group === undefined
      ? sh``
      : sh`wanted=${group}
case " $(id -G) $(id -Gn) " in *" $wanted "*) ;; *) printf 'the user is not in the group %s\n' "$wanted" ;; esac`,
  );

/** For new entries in `dir`, which is created if necessary. The owner of a directory can make it writable. */
export const toWriteIn = (dir: string, owners: OwnershipOptions = {}): Script => sh`dir=${dir}
while [ ! -e "$dir" ]; do dir=\${dir%/*}; dir=\${dir:-/}; done
{ [ -w "$dir" ] && [ -x "$dir" ]; } || [ -O "$dir" ] || printf 'the user cannot write to %s\n' "$dir"
[ -x "$dir" ] || ${exitAsUnreadable}
${toAssign(owners)}`;

/** For a resource that only reads a path. */
export const toRead = (path: string): Script => sh`dir=${parentDir(path)}
while [ ! -e "$dir" ]; do dir=\${dir%/*}; dir=\${dir:-/}; done
[ -x "$dir" ] || { printf 'the user cannot enter %s\n' "$dir"; ${exitAsUnreadable}; }`;

/** For a resource with a receipt. If root has installed it, the user has none. */
export const toInstallIn = (dir: string, owners: OwnershipOptions = {}): Script =>
  lines(toWriteIn(dir, owners), sh`[ ! -d ${rootStateDir} ] || ${exitAsUnreadable}`);

/** For a new mode or owner of an existing path, or of the target of a symlink. */
const toOwn = (path: string, owners: OwnershipOptions = {}): Script =>
  sh`[ ! -e ${path} ] || [ -O ${path} ] || printf '%s belongs to another user\n' ${path}
${toAssign(owners)}`;

/** In a sticky directory such as /tmp, only the owner of an entry or of the directory can remove it. */
export const toRemove = (path: string): Script => sh`${toWriteIn(parentDir(path))}
case $(stat -c %A "$dir") in *[tT])
  [ -O "$dir" ] || [ "$(stat -c %u ${path} 2>/dev/null || id -u)" = "$(id -u)" ] || printf '%s belongs to another user\n' ${path} ;;
esac`;

/** For a file that is created or replaced. Replacing another user's file would change its owner. */
export const toWrite = (path: string, owners: OwnershipOptions = {}): Script => sh`${toRemove(path)}
if [ -h ${path} ]; then ${toAssign(owners)}
:; else ${toOwn(path, owners)}
fi`;

/** A new mode or owner alone needs no access to the file's directory. */
export const toManageFile = (path: string, owners: OwnershipOptions, changes: readonly Change[]): Script =>
  (changes.every((change) => ['mode', 'owner', 'group'].includes(change.path)) ? toOwn : toWrite)(path, owners);

/** For a path that is created, or gets a new mode or owner. */
export const toManagePath = (
  path: string,
  owners: OwnershipOptions,
): Script => sh`[ -e ${path} ] || { ${toWriteIn(path)}
}
${toOwn(path, owners)}`;
