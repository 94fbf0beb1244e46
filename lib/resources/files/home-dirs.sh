# shellcheck shell=sh
# Creates the missing parents of a path in a home directory for the user of that home, whose programs could not write to
# a ~/.config that belongs to root. Other parents of root's files stay root's, so that the user cannot replace them.
#
# The caller defines the functions of safe-path.sh.

# home_owner ./NAME OWNER
# Prints UID:GID of the working directory's owner, who is not the current user, if the new directory NAME is theirs: it
# lies in their home, and either in a hidden directory of it or on the way to a path whose OWNER they are.
home_owner() {
  [ ! -O . ] && [ -O / ] || return
  local uid account home
  uid=$(stat -c %u .) || return
  account=$(getent passwd "$uid" 2>/dev/null || grep -m 1 "^[^:]*:[^:]*:$uid:" /etc/passwd) || return
  home=${account%:*}
  home=$(readlink -f "${home##*:}") && [ "$home" ] || return
  case $PWD/${1#./} in
    "$home"/.*) ;;
    "$home"/*) [ "$2" = "$uid" ] || [ "$2" = "${account%%:*}" ] || return ;;
    *) return 1 ;;
  esac
  printf '%s\n' "$account" | cut -d : -f 3,4
}

# make_dir_for UID:GID ./NAME
# The directory gets its name last, so that an interrupted run leaves none that is root's. The user can replace the
# temporary one, so only an empty directory that this process holds is given away.
make_dir_for() (
  umask 022
  new_dir=.konverge.directory
  rmdir "./$new_dir" 2>/dev/null
  mkdir "./$new_dir" || exit
  (cd_real "./$new_dir" "${PWD%/}/$new_dir" && [ -O . ] && [ -z "$(ls -A)" ] && chown "$1" .) && mv -T "./$new_dir" "$2"
)
