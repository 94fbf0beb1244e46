import { type Script, sh } from '../../script/sh.ts';

/**
 * Defines, for a script that removes:
 * - `unmounted PATH…` fails with 69 when something is mounted at or below one of them, and names it on stderr as
 *   /proc/self/mountinfo does (a blank is `\040`). Links in the path are followed; bind mounts are seen, which
 *   `--one-file-system` alone takes for folders.
 * - `remove_tree PATH…` removes each with all that is in it; of a link only the link. It fails with 69 as above and with
 *   68 for what is, or leads to, a top-level folder, both before anything is removed, and with 71 when rm(1) does.
 *
 * ```ts
 * sh`${removal}
 * remove_tree /etc/kubernetes/pki || exit`
 * ```
 */
export const removal: Script = sh`
unmounted() (
  found=0
  for tree; do
    real=$(readlink -f "$tree") || continue
    # Spelt as the kernel does it: proc(5), /proc/PID/mountinfo.
    real=$(printf '%s\n' "$real" | sed -e 's/\\/\\134/g' -e 's/ /\\040/g' -e 's/\t/\\011/g' -e '$!s/$/\\012/' | tr -d '\n')
    while read -r _ _ _ _ at _; do
      case $at in "$real" | "\${real%/}"/*) printf 'mounted: %s\n' "$at" >&2; found=69 ;; esac
    done </proc/self/mountinfo || found=69
  done
  exit "$found"
)
remove_tree() (
  for tree; do
    if [ -h "$tree" ]; then continue; fi
    case $(readlink -f "$tree") in /*/* | '') ;; *) printf 'a top-level folder: %s\n' "$tree" >&2; exit 68 ;; esac
    unmounted "$tree" || exit 69
  done
  # busybox's rm has no such option.
  one=--one-file-system; rm -f "$one" 2>/dev/null || one=
  rm -rf $one "$@" || exit 71
)`;
