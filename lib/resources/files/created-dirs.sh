# shellcheck shell=sh
# Lets the directories that `unarchive` has created follow its owner and group.
#
# A record has a line `UID:GID PATH` for each of them: the owners that it was given, and its path from the destination.
# The line `partial` says that an earlier release may have created others. The caller defines the functions of
# safe-path.sh, and the working directory is the unpacked tree, which has the desired owners.

# record_new_dirs RECORD DEST IS_DEST_NEW
# Adds the directories of the tree that DEST lacks. Call it before they are moved, so that a killed run loses none.
record_new_dirs() {
  local ids path
  ids=$(stat -c %u:%g .) || return
  {
    [ -z "$3" ] || echo "$ids ."
    list_dirs | while IFS= read -r path; do
      [ -e "$2/$path" ] || printf '%s %s\n' "$ids" "$path"
    done
  } >>"$1"
}

# update_created_dirs RECORD DEST
# Gives the recorded directories the tree's owners. One that has got other owners or become a link is forgotten.
update_created_dirs() (
  tree=$PWD
  ids=$(stat -c %u:%g .) || exit
  while IFS= read -r line; do
    given=${line%% *} path=${line#* }
    case $given in "$ids" | partial) printf '%s\n' "$line"; continue ;; esac

    dir=${2%/}${path#.}
    cd_real "${dir:-/}" "${dir:-/}" || continue
    if links_dir_of "$tree/$path"; then printf '%s\n' "$line"; continue; fi
    case $(stat -c %u:%g .) in
      "$given" | "$ids") chown "$ids" . && printf '%s %s\n' "$ids" "$path" || exit ;;
    esac
  done <"$1" >"$1.new" && mv -f "$1.new" "$1"
)

# links_dir_of FROM
# Succeeds if the working directory has a symlink where FROM has a directory. `merge` follows such a link only while no
# other user can replace it.
links_dir_of() {
  local item
  for item in "$1"/* "$1"/.[!.]*; do
    if [ -h "./${item##*/}" ] && [ -d "$item" ] && [ ! -h "$item" ]; then return 0; fi
  done
  return 1
}

# print_unknown_dirs RECORD DEST
# With a partial record, prints `kept PATH` for DEST and each directory of the tree that has other owners in DEST.
print_unknown_dirs() (
  grep -qx partial "$1" && ids=$(stat -c %u:%g .) || exit 0
  { echo .; list_dirs; } | tr '\n' '\0' | (cd "$2" && xargs -0 stat -c '%u:%g %n' 2>/dev/null) |
    sed -e "/^$ids /d" -e 's/^[^ ]*/kept/'
)

list_dirs() {
  find . -mindepth 1 -type d ! -path '*
*'
}
