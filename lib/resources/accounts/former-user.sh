# shellcheck shell=sh
# Keeps the home, the mail and the crontab of a removed user from the next user with the same uid or name.
#
# The caller defines the functions of safe-path.sh. RECORD is a file with the line `UID GID MODE HOME` of a closed home.

# print_former_files NAME
# Prints what userdel leaves, or has left:
#   open-home HOME    A home that can be closed.
#   kept-home         A home of the user that cannot.
#   crontab PATH
print_former_files() {
  local home uid table
  for table in "/var/spool/cron/crontabs/$1" "/var/spool/cron/$1"; do
    [ ! -f "$table" ] || printf 'crontab %s\n' "$table"
  done

  if uid=$(id -u -- "$1"); then
    home=$(awk -F : -v name="$1" '$1 == name { print $6; exit }' /etc/passwd)
    [ "$(timeout 5 stat -L -c %u -- "$home")" = "$uid" ] || return 0
  else
    # Without the account, only the default place of its home is known.
    home=/home/$1
    [ "$(timeout 5 stat -c %U "$home")" = UNKNOWN ] || return 0
    uid=$(stat -c %u "$home")
  fi
  if can_close "$1" "$uid" "${home%/}"; then printf 'open-home %s\n' "${home%/}"; else echo kept-home; fi
}

# can_close NAME UID HOME
# Succeeds for a local directory below /home that belongs to a regular user, and that no other account needs.
can_close() {
  [ "$2" -ge 1000 ] && [ -d "$3" ] && [ ! -h "$3" ] || return 1
  case $3/ in */../*) return 1 ;; /home/?*) ;; *) return 1 ;; esac
  case $(timeout 5 stat -f -c %T "$3") in '' | nfs* | cifs | smb* | fuse* | ceph | *afs | v9fs | lustre | gpfs | gfs* | ocfs2) return 1 ;; esac
  name=$1 uid=$2 dir=$3/ awk -F : '
    $1 != ENVIRON["name"] && ($3 == ENVIRON["uid"] || index($6 "/", ENVIRON["dir"]) == 1) { exit 1 }' /etc/passwd
}

# close_home NAME HOME RECORD
# The mode changes before the owner, and the record is written first, so a killed run leaves nothing half closed.
close_home() (
  enter_dir "$2" || exit
  uid=$(stat -c %u .)
  case $(cat "$3" 2>/dev/null):$(stat -c %a .) in
    "$uid "*" $2:700") ;;
    *) mkdir -p "${3%/*}" && printf '%s %s\n' "$(stat -c '%u %g %a' .)" "$2" >"$3" && sync -d "$3" || exit ;;
  esac
  if [ -f "/var/mail/$1" ] && [ "$(stat -c %u "/var/mail/$1")" = "$uid" ]; then chown -h 0 "/var/mail/$1" || exit; fi
  chmod u=rwx,go=,ug-s . && chown 0:0 .
)

# open_home NAME RECORD
# Gives the closed home, and the files in it that had the former ids, to the user. The record goes last.
open_home() (
  read -r old_uid old_gid mode home <"$2" && uid=$(id -u -- "$1") && gid=$(id -g -- "$1") && enter_dir "$home" || exit
  [ "$old_uid" = "$uid" ] || find . -xdev -mindepth 1 -user "$old_uid" -exec chown -h "$uid" {} + || exit
  # A system group, such as www-data, keeps its files.
  [ "$old_gid" -ge 1000 ] || gid=$old_gid
  [ "$old_gid" = "$gid" ] || find . -xdev -mindepth 1 -group "$old_gid" -exec chgrp -h "$gid" {} + || exit
  if [ -f "/var/mail/$1" ] && [ "$(stat -c %u "/var/mail/$1")" = 0 ]; then chown -h "$uid" "/var/mail/$1" || exit; fi
  chown "$uid:$gid" . && chmod "$mode" . && rm "$2"
)

# retire_crontab PATH DIR
retire_crontab() {
  local sum
  [ -f "$1" ] || return 0
  mkdir -p "$2" && chmod 700 "${2%/*}" && sum=$(sha256sum <"$1" | cut -c 1-8) &&
    cp "$1" "$2/${1##*/}.$sum" && sync -d "$2/${1##*/}.$sum" && rm "$1"
}
