import { type KonvergeError, refused } from '../../core/errors.ts';
import { type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import type { ExitCodeErrors } from '../exit-codes.ts';
import { baseName, parentDir } from './paths.ts';
import { makeDirs, restoreLabel } from './selinux.ts';

const defineSafePathFunctions = shellFile(new URL('./safe-path.sh', import.meta.url));

/**
 * Defines `enter_dir`, `enter_parent` and `open_file` (see safe-path.sh), which never follow a link that an unprivileged
 * user controls. A symlink is trusted if root (or the current user) owns it and no other user can replace it. Each
 * function returns 67 for an untrusted link, with the reason on stderr and in `$untrusted`, 69 for the wrong file type or
 * a dangling link, and 70 for a missing path.
 */
export const defineSafePath = (): Script => sh`${defineSafePathFunctions()}
make_dir() ${makeDirs(sh`"$1"`)}`;

/** Defines `open_stage`, `temp_file` and `remove_temp`. They need `defineSafePath`. */
export const defineTempFiles: () => Script = shellFile(new URL('./temp-files.sh', import.meta.url));

const defineHomeFunctions = shellFile(new URL('./home-dirs.sh', import.meta.url));

/**
 * From here on, `enter_dir DIR create` gives the directories that it creates in a user's home to that user, as
 * home-dirs.sh describes. `owner` is that of the resource's path. It needs
 * `defineSafePath`, which does not include this because every probe contains it.
 */
export const defineHomeDirs = (owner = 'root'): Script => sh`${defineHomeFunctions()}
make_dir() {
  local dir_owner
  dir_owner=$(home_owner "$1" ${owner}) || { ${makeDirs(sh`"$1"`)}; return; }
  make_dir_for "$dir_owner" "$1" || return
  ${restoreLabel(sh`"$1"`)}
}`;

/** Like `enter_dir PATH create`, with `defineHomeDirs` for the missing parents. It needs `defineSafePath`. */
export const createAndEnter = (path: string, owner?: string): Script => sh`{ ( ${defineHomeDirs(owner)}
enter_dir ${parentDir(path)} create ) && enter_dir ${path} create; }`;

/** Changes to the parent directory of `path`, which is created if necessary, and sets `$name`. Exits 67 or 70. */
export const enterParentOf = (path: string, owner?: string): Script => sh`
${defineHomeDirs(owner)}
p=${path} name=${baseName(path)}
enter_dir ${parentDir(path)} create || case $? in 67) exit 67 ;; 69) echo 'Not a directory' >&2; exit 70 ;; *) exit 70 ;; esac`;

const fix =
  'use the real path, or remove the link; a link that you trust must belong to root (chown -h), in a directory that only root can write to';

/** Returns the error for exit code 67. */
export const safePathErrors = (path: string): ExitCodeErrors => ({
  67: { message: `${path}: refusing to follow a link that another user controls`, fix, touched: false },
});

/** Ends a probe after one of the functions has returned 67. See `throwIfUntrusted`. */
export const reportUntrusted: Script = sh`{ printf 'untrusted\n%s' "$untrusted"; exit 0; }`;

/** @throws Refused if the probe ended with `reportUntrusted` */
export function throwIfUntrusted(out: Buffer): void {
  const prefix = 'untrusted\n';
  if (out.toString('latin1', 0, prefix.length) === prefix) throw untrustedLink(out.toString('utf8', prefix.length));
}

const untrustedLink = (reason: string): KonvergeError =>
  refused(`refusing to follow a link that another user controls: ${reason}`, { fix });
