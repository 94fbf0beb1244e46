import { randomBytes } from 'node:crypto';
import { type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import type { ExitCodeErrors } from '../exit-codes.ts';
import { defineKeepAttributes } from './kept-attributes.ts';
import { createAndEnter, defineSafePath, defineTempFiles, safePathErrors } from './safe-path.ts';
import { isSelinuxEnabled } from './selinux.ts';

/** The private directory inside a destination in which new files are prepared. A killed run leaves it behind. */
export const stagingName = '.konverge.staging';

/**
 * Creates `dir` and, on its file system, the empty directory `$new` that no other user can reach. Sets `$dest` to the
 * real path of `dir`. On exit, `$new` is removed, and so are the created directories if the script failed.
 *
 * The trap cannot use `enter_dir`: in a trap of bash, a `return` without a number returns the script's exit code.
 *
 * Also defines the functions of merge.sh, of which `merge` moves the new files into place.
 */
export const beginStaging = (dir: string, owner: string | undefined): Script => sh`${defineSafePath()}
${defineTempFiles()}
${defineMerge()}
enter_dir ${dir} 2>/dev/null; existing=$PWD
${createAndEnter(dir, owner)} || exit
dest=$PWD staging=./${stagingName}
end_staging() {
  cd_real "$dest" "$dest" && rm -rf "$staging" || return 1
  while [ "$1" != 0 ] && [ "$PWD" != "$existing" ]; do
    created=\${PWD##*/} parent=\${PWD%/*}
    cd_real "\${parent:-/}" "\${parent:-/}" && rmdir "./$created" 2>/dev/null || break
  done
}
trap 'end_staging $?' EXIT
trap 'exit 143' HUP INT TERM
rm -rf "$staging" && open_stage ${stagingName} || exit 71
new=$stage/${randomBytes(8).toString('hex')}
mkdir "$new" || exit 71`;

/**
 * Runs as `sh -c … sh FROM SCRATCH ./NAME…`, and copies the attributes of these files to their replacements in FROM. One
 * cp(1) serves them all, unless one has an ACL.
 */
const keepAttributesOfAll = (): Script => sh`${defineSafePath()}${defineKeepAttributes}
from=$1 scratch=$2; shift 2
cd -P /proc/self/cwd || exit
if has_gnu_cp; then
  ls -ld "$@" | grep -q '^..........+' || { cp -P --attributes-only --preserve=xattr -t "$from" "$@" 2>/dev/null && exit; }
elif ! command -v getfacl >/dev/null 2>&1 && ! command -v getfattr >/dev/null 2>&1; then exit 0; fi
for entry; do
  entry=\${entry#./}
  if [ ! -h "$from/$entry" ] && open_file "$entry"; then keep_attributes "$file" "$from/$entry" "$scratch" || exit; fi
done`;

const defineMergeFunctions = shellFile(new URL('./merge.sh', import.meta.url));

const defineMerge = (): Script => sh`${defineMergeFunctions()}
keep_all=${keepAttributesOfAll().text}
selinux=; if ${isSelinuxEnabled}; then selinux=1; fi`;

/** Ends a script with exit code 75 unless the program is installed. */
export const requireProgram = (name: string): Script =>
  sh`command -v ${name} >/dev/null 2>&1 || { echo ${`${name}: not found`} >&2; exit 75; }`;

export const stagingErrors = (dir: string): ExitCodeErrors => ({
  ...safePathErrors(dir),
  69: {
    message: `${dir}: a file is where a directory belongs, or the reverse`,
    fix: 'inspect the path, then move it or remove it with absent()',
  },
  70: { message: `cannot create directory ${dir}` },
  71: { message: `cannot unpack the files in ${dir}; nothing was changed`, touched: false },
  74: { message: `cannot set the owner or mode of the files in ${dir}` },
  75: { message: `${dir}: a required program is missing on the host`, fix: 'install it with pkg()', touched: false },
  76: { message: `cannot move all files into ${dir}`, touched: true },
});
