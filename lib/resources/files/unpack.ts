// Unpacks an archive for `unarchive`, and refuses one whose members would end up elsewhere.

import { type Script, sh } from '../../script/sh.ts';
import { type ExitCodeErrors, untouched } from '../exit-codes.ts';
import { requireProgram, stagingName } from './staging.ts';

interface Unpacking {
  readonly strip: number;
  readonly externalLinks: boolean;
}

/**
 * Unpacks the file `$archive` into the private directory `$new`, checks the result, and sets `$top` to the directory
 * whose entries belong in the destination. Exits with a code of `unpackErrors` or `stagingErrors`.
 */
export const unpackScript = ({ strip, externalLinks }: Unpacking): Script => sh`
umask 022
top=$new
check_names() { ! grep -E '^/|(^|[/\\])\.\.([/\\]|$)' "$stage/names" >&2 || exit 72; }
magic=$(od -An -tx1 -N2 "$archive" | tr -d ' ')
if [ "$magic" = 504b ]; then ${unzipScript(strip)}
else ${untarScript(strip)}
fi
cd -P "$top" || exit 71
find . -mindepth 1 ! -type f ! -type d ! -type l | grep . >&2 && exit 73
${externalLinks ? sh`` : sh`find . -type l -print0 | xargs -0 -r sh -c ${checkLinks.text} sh || exit 79`}
[ ! -e ./${stagingName} ] && [ "$(ls -A)" ] || exit 78`;

// Both tar and unzip create a symlink that could lead outside last, so no member is written through one. busybox tar
// does not detect the compression.
const untarScript = (strip: number): Script => sh`
  ${requireProgram('tar')}
  case $magic in 1f8b) z=-z ;; 425a) z=-j ;; fd37) z=-J ;; 28b5) z=--zstd ;; *) z= ;; esac
  tar $z -tf "$archive" >"$stage/names" || exit 71
  check_names
  tar $z -xof "$archive" --no-same-permissions -C "$new" --strip-components ${strip} || exit 71`;

/** unzip(1) ignores the umask and cannot strip, so the script descends into the only directory of each level. */
const unzipScript = (strip: number): Script => sh`
  ${requireProgram('unzip')}
  unzip -Z1 "$archive" >"$stage/names" || exit 71
  check_names
  unzip -qo -P '' "$archive" -d "$new" >&2 </dev/null && chmod -R go-w "$new" || exit 71
  level=0
  while [ $level -lt ${strip} ]; do
    level=$((level + 1)) only=
    for item in "$top"/*; do
      is_dir "$item" && [ "\${item##*/}" != __MACOSX ] || continue
      [ ! "$only" ] || exit 77
      only=$item
    done
    [ "$only" ] || exit 78
    top=$only
  done`;

// A link that leaves the directory cannot come back in, because the name of `$new` is random. BusyBox has no
// `readlink -m`, so a dangling link is refused there.
const checkLinks = sh`root=$(pwd -P)
for link; do
  target=$(readlink -m "$link" 2>/dev/null || { [ -e "$link" ] && readlink -f "$link"; })
  case $target/ in "$root"/*) ;; *) printf '%s -> %s\n' "$link" "$(readlink "$link")" >&2; exit 1 ;; esac
done`;

export function unpackErrors(dir: string): ExitCodeErrors {
  const error = (problem: string, fix: string): ExitCodeErrors[number] =>
    untouched(`${problem}; nothing was unpacked into ${dir}`, fix);
  return {
    72: error('a member of the archive has an absolute path or a .. component', 'repack it with relative paths'),
    73: error('a member of the archive is a device or pipe', 'repack it without that member'),
    77: error('`strip` needs a zip file with one top-level directory', 'lower or omit `strip`'),
    78: error('the archive has no usable members', 'check the archive and `strip`'),
    79: error(
      'a symlink in the archive points outside the destination',
      'if you trust the archive, set externalLinks: true',
    ),
  };
}
