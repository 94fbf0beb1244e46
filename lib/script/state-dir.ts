// Where konverge keeps its own files on a host. Code names them by root's paths, and `statePath` locates them.

import { type Script, sh } from './sh.ts';

export const rootStateDir = '/var/lib/konverge';
export const rootCacheDir = '/var/cache/konverge';
export const rootLockFile = '/run/konverge.lock';

/**
 * Sets `$KONVERGE_USER_STATE` in a shell without root, following the XDG Base Directory Specification. It is a part of
 * the boot command, which sets `$u` to the user ID, and therefore has no single quotes, backslashes or exclamation marks.
 */
export const selectStateDir: string = [
  'unset KONVERGE_USER_STATE',
  '[ "$u" = 0 ] || case $XDG_STATE_HOME in /*) export KONVERGE_USER_STATE="$XDG_STATE_HOME/konverge" ;; *) export KONVERGE_USER_STATE="${HOME:-$(getent passwd "$u" | cut -d : -f 6)}/.local/state/konverge" ;; esac',
].join('; ');

/** Exits 0 in a shell without root. */
export const isWithoutRoot: Script = sh`[ "\${KONVERGE_USER_STATE-}" ]`;

/** Creates the directory of a user without root, for that user alone. */
export const createUserStateDir: Script = sh`{ ! ${isWithoutRoot} || (umask 077; mkdir -p "$KONVERGE_USER_STATE"); }`;

/** Returns the shell word for one of root's paths above, or a path below them. Any other path stays as it is. */
export function statePath(path: string): Script {
  const dir =
    path === rootLockFile ? '/run' : [rootStateDir, rootCacheDir].find((root) => `${path}/`.startsWith(`${root}/`));
  if (dir === undefined) return sh`${path}`;
  const located = sh`"\${KONVERGE_USER_STATE:-${dir}}"`;
  return path === dir ? located : sh`${located}${path.slice(dir.length)}`;
}

/** Like `statePath`, for a list of words. */
export const statePaths = (paths: readonly string[]): Script =>
  paths.map(statePath).reduce((all, word) => sh`${all} ${word}`, sh``);
