# shellcheck shell=sh
# Removes the members that an earlier archive of `unarchive` had, and the current one lacks.
#
# RECEIPT.sums has the line `version 1`, and then `SHA256  PATH` for each file and symlink, with its absolute path. Names
# with a line break or backslash are left out, and so are never removed. A receipt of 0.22 or earlier has no such record.
# The caller defines the functions of safe-path.sh.

# record_members RECEIPT DEST
# Writes RECEIPT.sums.new for the unpacked tree in the working directory. It also adds the lines to RECEIPT.sums, so that a
# run that is killed while it moves the members loses none.
record_members() (
  umask 077
  sums=$(find . -type f ! -path '*[\\
]*' -print0 | xargs -0 -r sha256sum) || exit
  {
    echo 'version 1'
    { printf '%s\n' "$sums"; print_link_sums; } | while IFS= read -r line; do
      [ -z "$line" ] || printf '%s  %s\n' "${line%% *}" "${2%/}${line#*  .}"
    done
  } >"$1.sums.new" && cat "$1.sums.new" >>"$1.sums"
)

print_link_sums() {
  local path
  find . -type l ! -path '*[\\
]*' | while IFS= read -r path; do
    printf '%s  %s\n' "$(sum_of_member "$path")" "$path"
  done
}

# sum_of_member ./PATH
sum_of_member() {
  local sum
  if [ -h "$1" ]; then
    sum=$({ echo symlink; readlink "$1"; } | sha256sum)
  else
    # shellcheck disable=SC2154 # `open_file` sets `file`.
    open_file "${1#./}" 2>/dev/null && sum=$(sha256sum <"$file") || return
  fi
  echo "${sum%% *}"
}

# remove_former_members RECEIPT DEST
# Call it after the move, while RECEIPT.new lists the current members.
remove_former_members() (
  list_former_members "$1" "${2%/}" | while IFS= read -r path; do
    dir=${path%/*} entry=${path##*/}
    case $path in "${2%/}"/*) cd_real "${dir:-/}" "${dir:-/}" || continue ;; *) continue ;; esac

    # Keep a member that has been edited or replaced.
    sum=$(sum_of_member "./$entry") || continue
    grep -qxF -e "$sum  $path" "$1.sums" || continue
    rm -f "./$entry" || exit
    remove_empty_dirs "$1" "${2%/}" "$dir"
  done
)

# list_former_members RECEIPT DEST
# A path that must stay is printed twice, so that it is not unique.
list_former_members() {
  {
    cut -c 67- "$1.sums" | sort -u
    list_claimed "$1" "$2" | sed p
  } | sort | uniq -u
}

# list_claimed RECEIPT DEST
# Prints the members of the current archive, and of all others. One without a record may be in DEST too.
list_claimed() {
  local other
  print_members "$1.new" "$2"
  for other in "${1%/*}"/*; do
    case ${other##*/} in
      "${1##*/}"*) ;;
      *.sums) cut -c 67- "$other" ;;
      *.*) ;;
      *) [ -e "$other.sums" ] || print_members "$other" "$2" ;;
    esac
  done
}

# print_members RECEIPT DEST
print_members() {
  local member
  while IFS= read -r member; do
    case $member in ./*) printf '%s\n' "$2${member#.}" ;; esac
  done <"$1"
}

# remove_empty_dirs RECEIPT DEST DIR
# Removes DIR and its parents, as far as they are empty, were created by this resource, and are no members.
remove_empty_dirs() {
  local dir="$3" parent
  while [ "$dir" != "$2" ]; do
    parent=${dir%/*}
    [ -z "$(ls -A "$dir")" ] && cut -d ' ' -f 2- "$1.dirs" | grep -qxF -e ".${dir#"$2"}" || return 0
    if list_claimed "$1" "$2" | grep -qxF -e "$dir"; then return 0; fi
    cd_real "${parent:-/}" "${parent:-/}" && rmdir "./${dir##*/}" 2>/dev/null || return 0
    dir=$parent
  done
}
