// The checks with which a batch of writes confirms the state of a path. They are never shown.

import { lines, type Script, sh } from '../../script/sh.ts';
import { hasOwnership } from './ownership.ts';
import type { FileState } from './path-probe.ts';
import { mayBeInPrivateDirectory, printDirectories } from './path-script.ts';
import { parentDir } from './paths.ts';

/** Exits 0 if the path itself, and not the target of a symlink, has this state. */
export function hasState(path: string, state: FileState): Script {
  if (state.type === 'absent') return sh`[ ! -h ${path} ] && [ ! -e ${path} ]`;
  if (state.type === 'symlink') return sh`[ "$(readlink ${path})" = ${state.target} ]`;

  // The checksum is no argument of a program, because it could reveal a short secret.
  const { sha256, mode, uid, gid } = state;
  return lines(
    sh`[ ! -h ${path} ] && [ ${state.type === 'directory' ? '-d' : '-f'} ${path} ] || exit`,
    sha256 === undefined ? sh`` : sh`case $(sha256sum <${path}) in ${sha256}*) ;; *) exit 1 ;; esac`,
    hasOwnership(path, { mode, owner: uid, group: gid }),
  );
}

/** Exits 0 if `isInPrivateDirectory` still holds as it is in the state. Use it only if the probe reads the directories. */
export function hasPrivacy(path: string, state: FileState): Script | undefined {
  if (state.type !== 'file' || !mayBeInPrivateDirectory(path)) return undefined;
  // Other users cannot enter a directory with an even mode.
  return sh`modes=$(cd -P ${parentDir(path)} || exit; ${printDirectories}) || exit
case $modes in *[02468ace]${'\n'}*) private=true ;; *) private=false ;; esac
[ "$private" = ${String(state.isInPrivateDirectory === true)} ]`;
}
