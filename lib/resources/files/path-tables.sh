# shellcheck shell=sh
# Runs stat, sha256sum and readlink once for many paths. `buildBatch` in path-script.ts reads the three tables.
#
# The caller sets the variables that inspect-path.sh lists, and calls `read_stats` first.
#
# shellcheck disable=SC2154

# read_stats PATH...
# Sets `stats` to a line `STAT//PATH` for each path that exists. The paths must include all their ancestors.
read_stats() {
  local line
  stats=$(stat -c "$stat_format//%n" "$@" 2>/dev/null)$nl

  # List the links, and the directories that users other than root can write to, in `open_dirs`.
  open_dirs=''
  IFS=$nl; set -f
  for line in $stats; do
    case $line in
      # A regular file, or a directory of root that neither the group nor others can write to.
      8* | 4?[02468ace][014589cd]' 0 '*) ;;
      *) open_dirs=$open_dirs${line#*//}$nl ;;
    esac
  done
  unset IFS; set +f
}

# read_sums PATH...
# Sets `sums` to the lines of sha256sum for those paths that are regular files and safe to read by name.
read_sums() {
  local path is_first=yes
  for path; do
    # The loop has its own copy of the arguments, so they can collect the files.
    if [ "$is_first" ]; then is_first=''; set --; fi
    if [ -f "$path" ] && [ ! -h "$path" ] && has_private_parents "$path"; then set -- "$@" "$path"; fi
  done
  sums=''
  [ $# = 0 ] || sums=$(sha256sum "$@" 2>/dev/null)$nl
}

# print_targets PATH...
# Prints the targets of those paths that are links and safe to read by name, and then these paths, each with a NUL.
# Sets `has_targets`, unless readlink fails. That of BusyBox does, because it takes only one path.
print_targets() {
  local path is_first=yes
  for path; do
    if [ "$is_first" ]; then is_first=''; set --; fi
    if [ -h "$path" ] && has_private_parents "$path"; then set -- "$@" "$path"; fi
  done
  has_targets=''
  if [ $# -gt 0 ] && readlink -z "$@" 2>/dev/null; then
    printf '%s\0' "$@"
    has_targets=yes
  fi
}

# listed PATH SUM [link]
# Sets `p` to the path, and succeeds if the tables say enough about it. SUM is empty if no checksum is needed. `link`
# says that `print_targets` has got the path.
listed() {
  p=$1
  has_private_parents "$p" || return
  if [ -h "$p" ]; then
    [ "$3" ] && [ "$has_targets" ]
    return
  fi

  if [ ! -e "$p" ]; then
    ! is_hidden "$p"
    return
  fi

  # A path that exists needs a line in `stats`.
  case $stats in *"//$p$nl"*) ;; *) return 1 ;; esac

  # A regular file may also need one in `sums`.
  [ "$2" ] && [ -f "$p" ] || return 0
  case $sums in *"  $p$nl"*) ;; *) return 1 ;; esac
}

# print_if_changed EXPECTED
# Prints `content` and the listed file `$p`, unless it has that checksum. One byte beyond the limit shows that it is too large.
print_if_changed() {
  case $sums in *"$1  $p$nl"*) return 0 ;; esac
  echo content
  head -c $((max_diff_bytes + 1)) "$p"
}

# has_private_parents PATH
# Succeeds if the path is not below any of `open_dirs`.
has_private_parents() {
  local above="$1"
  [ "$open_dirs" ] || return 0
  while [ "${above%/*}" != "$above" ]; do
    above=${above%/*}
    case $nl$open_dirs in *"$nl$above$nl"*) return 1 ;; esac
  done
}
