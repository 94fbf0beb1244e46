# shellcheck shell=sh
# Moves a tree of new files into its destination. `stagingErrors` in staging.ts explains the exit codes.
#
# The caller defines the functions of safe-path.sh, and sets these variables:
#   stage      A private directory for scratch files.
#   selinux    Not empty if SELinux is enabled.
#   keep_all   The text of the script `keepAttributesOfAll` in staging.ts.
#
# shellcheck disable=SC2154

# merge check|move FROM TO
# Renames the entries of FROM into TO, with one mv for each directory that exists in both. A file that replaces another
# gets its ACL, extended attributes and SELinux label. `check` moves nothing, and only returns 69 if a directory and a
# file have the same name, or 67.
merge() (
  action=$1 from=$2
  enter_dir "$3" || exit

  # Merge the directories that exist on both sides, and refuse a directory on one side only. A pattern without a match
  # stays as it is, so `item` need not exist.
  for item in "$from"/* "$from"/.[!.]* "$from"/..?*; do
    name=${item##*/}
    is_present "./$name" || continue
    if is_dir "$item" && [ -d "./$name" ]; then
      merge "$action" "$item" "${PWD%/}/$name" || exit
    elif is_dir "$item" || { is_dir "./$name" && is_present "$item"; }; then
      printf '%s\n' "${PWD%/}/$name" >&2
      exit 69
    fi
  done
  [ "$action" = move ] || exit 0

  # Give the new files the attributes of those that they replace.
  list_replaced "$from" | xargs -0 -r sh -c "$keep_all" sh "$from" "$stage/attributes" || exit 74

  # Move everything that was not merged above.
  if [ "$selinux" ]; then
    move_with_labels "$from" || exit 76
  else
    list_movable "$from" | xargs -0 -r mv -f -t . || exit 76
  fi
)

# list_replaced FROM
# Prints ./NAME and a NUL for each regular file in the working directory that a regular file in FROM replaces.
list_replaced() {
  local item
  for item in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    if is_file "./${item##*/}" && is_file "$item"; then
      printf './%s\0' "${item##*/}"
    fi
  done
}

# list_movable FROM
# Prints the path and a NUL for each entry of FROM, except for the directories that the working directory also has.
list_movable() {
  local item
  for item in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    is_present "$item" || continue
    if is_dir "$item" && [ -d "./${item##*/}" ]; then continue; fi
    printf '%s\0' "$item"
  done
}

# move_with_labels FROM
# Moves entries into the working directory. A file gets the SELinux label of the one that it replaces. The other entries
# are listed in a scratch file, and get the label of the policy after the move.
move_with_labels() {
  # shellcheck disable=SC2016 # The inner shell expands the variables.
  list_movable "$1" | xargs -0 -r sh -c '
    unlabeled=$0
    for item; do
      old=./${item##*/}
      if [ -f "$old" ] && [ ! -h "$old" ] && [ ! -h "$item" ]; then
        chcon --reference="$old" "$item"
      else
        printf "%s\\0" "$old"
      fi
    done >"$unlabeled" && mv -f -t . "$@" || exit
    xargs -0 -r restorecon -R <"$unlabeled"
    exit 0' "$stage/unlabeled"
}

# A symlink is present even if it dangles, and is neither a file nor a directory.
is_present() { [ -e "$1" ] || [ -h "$1" ]; }
is_file() { [ -f "$1" ] && [ ! -h "$1" ]; }
is_dir() { [ -d "$1" ] && [ ! -h "$1" ]; }
