# shellcheck shell=sh
# Finds the files that are neither konverge's nor a package's. The caller sets $copies to the directory of their copies,
# and $start_records to that of the services' start records, and defines is_own.

# Succeeds if one of the first three lines of a file names konverge as its author. It starts no process.
has_header() {
  local first='' second='' third=''
  { read -r first; read -r second; read -r third; } 2>/dev/null <"$1"
  case "$first $second $third" in *'Managed by konverge'* | *'Kept by konverge'* | *'Written by konverge'*) return 0 ;; esac
  return 1
}

# Succeeds if the file $1, whose sha256 is $2, is as its package installed it.
is_package_default() {
  local md5=''
  md5=$(md5sum <"$1" | cut -c 1-32)
  # Debian records conffiles, the files that ucf(1) manages, and all other files in three places.
  dpkg-query -W -f '${Conffiles}\n' | grep -qF " $1 $md5" ||
    grep -qsxF -e "$md5  $1" -e "$md5  ${1#/}" /var/lib/ucf/hashfile /var/lib/dpkg/info/*.md5sums ||
    rpm -qf --dump "$1" | grep -F "$1 " | grep -qF " $2 "
}

# name_copy DIRECTORY PATH
# Prints the path of a file's copy. The time of its last change gives that the same name in every run.
name_copy() {
  local name="${2##*/}"
  # A name has at most 255 bytes, with the time and the suffix of a partial copy.
  [ "$(printf %s "$name" | wc -c)" -le 230 ] || name=$(printf %s "$name" | sha256sum | cut -c 1-64)
  printf '%s%s/%s.%s\n' "$1" "${2%/*}" "$name" "$(date -u -d "@$(stat -L -c %Z "$2")" +%Y%m%dT%H%M%SZ)"
}

# Prints `foreign SHA256 kept|new PATH//COPY` for each of these files that is somebody's work.
print_foreign() {
  local path='' sum='' copy='' state=''
  for path; do
    if [ ! -f "$path" ] || [ ! -s "$path" ] || has_header "$path"; then continue; fi
    sum=$(sha256sum <"$path") || return
    if is_package_default "$path" "${sum%% *}" 2>/dev/null; then continue; fi
    copy=$(name_copy "${copies:?}" "$path")
    if [ -f "$copy" ]; then state=kept; else state=new; fi
    printf 'foreign %s %s %s//%s\n' "${sum%% *}" "$state" "$path" "$copy"
  done
}

# print_history PATH STAMP
# Prints `file PATH`. If konverge has written that file, `own` follows, or else the versions that services have loaded.
print_history() {
  printf 'file %s\n' "$1"
  [ -e "$2" ] || return 0
  if is_own; then echo own; else grep -hs : "${start_records:?}"/* || :; fi
}

# print_shadowed PATH OTHER...
# Like print_foreign, for the other files that PATH will hide once it exists, unless a package has installed them.
print_shadowed() {
  local other=''
  [ ! -e "$1" ] || return 0
  shift
  for other; do
    if [ ! -f "$other" ] || is_packaged "$(readlink -f "$other")" >/dev/null 2>&1; then continue; fi
    print_foreign "$other" || return
  done
}

# dpkg knows some files of /usr/lib and /usr/bin by their paths in /lib and /bin.
is_packaged() {
  dpkg-query -S "$1" || dpkg-query -S "${1#/usr}" || rpm -qf "$1"
}
