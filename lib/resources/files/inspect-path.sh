# shellcheck shell=sh
# Prints the state of the path `$p`. `pathScript` in path-script.ts describes the output.
#
# The caller defines the functions of safe-path.sh, parents.sh and hidden-path.sh, and these:
#   report_untrusted   Prints `$untrusted`, and exits.
#   stat_format        A variable with the format for stat.
#   max_diff_bytes     A variable with the size of the largest file whose content is printed.
#   nl                 A variable with a newline.
#
# shellcheck disable=SC2154 # The caller and safe-path.sh set variables.

# inspect_path READ FOLLOW PARENTS
# Each argument is a word or empty. It exits, unless READ is set and the path is a regular file. `$p` is then safe to read.
inspect_path() {
  local reads="$1" follows="$2" with_parents="$3" full_path="$p" found

  # Enter the directory of the path or, with FOLLOW, that of its target. A dangling link is not followed.
  if [ "$follows" ] && [ -e "$p" ]; then
    enter_parent "$p"
  else
    entry=${p##*/}
    enter_dir "${p%/*}"
  fi || { [ $? = 67 ] && report_untrusted; report_missing "$full_path"; }
  p=./$entry

  # These cases need no open file.
  if [ -h "$p" ]; then echo symlink; exec readlink "$p"; fi
  if [ ! -e "$p" ]; then report_missing "$full_path"; fi
  if [ "$with_parents" ] && [ -O / ] && [ ! -O "$p" ]; then print_parents; fi
  if [ ! "$reads" ]; then stat -c "$stat_format" "$p"; exit; fi

  # One process prints a line for the directory and one for the path. The mode of a regular file starts with 8.
  found=$(stat -c "$stat_format" . "$p") || exit
  local line="${found#*"$nl"}"
  case $line in 8*) ;; *) printf '%s\n' "$line"; exit ;; esac

  # Open the file, given the mode, uid and gid of the directory.
  # shellcheck disable=SC2086
  { set -f; set -- $found; set +f; }
  open_file "$entry" "$1" "$2" "$3" || { [ $? = 67 ] && report_untrusted; exit 1; }

  # If another user could have replaced the file, describe the one that is open.
  if [ "$file" = "$p" ]; then
    printf '%s\n' "$line"
  else
    stat -L -c "$stat_format" "$file" || exit
  fi
  p=$file
}

# report_missing PATH
report_missing() {
  if is_hidden "$1"; then echo unreadable; else echo absent; fi
  exit
}

# print_checksum EXPECTED
# Prints the checksum of `$p`. Unless EXPECTED is empty or the same, it also prints the content of a small file.
print_checksum() {
  local sum
  sum=$(sha256sum <"$p") || exit
  echo "$sum"
  if [ "$1" ] && [ "${sum%% *}" != "$1" ] && [ "$(wc -c <"$p")" -le "$max_diff_bytes" ]; then
    echo content
    cat "$p"
  fi
}
