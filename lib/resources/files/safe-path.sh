# shellcheck shell=sh
# Reaches directories and files without following a link that an unprivileged user controls. `defineSafePath` in
# safe-path.ts explains the exit codes.
#
# A user who may write to a directory can replace any entry of it with a link at any time, so checking a path and then
# using it by name is not safe for root. These functions hold the directory as the working directory and the file as a
# descriptor, and ask the kernel (/proc/self) what they really hold.
#
# The caller defines this function:
#   make_dir PATH   Creates a directory.
#
# Nearly every script contains this code, so keep it short. A caller's EXIT trap can run inside these functions, so no
# local variable may have a name that a trap reads, such as `name`.
#
# shellcheck disable=SC2046 # The output of stat is split into its fields.

# enter_dir DIR [create]
# Changes to the absolute path DIR. Then use only `.` and `./NAME`.
enter_dir() {
  local rest="$1/" step link_target

  # Most paths exist and contain no link.
  cd_real "${1:-/}" "${1:-/}" && return

  # Walk down from the root, one step at a time.
  cd /
  while [ "$rest" ]; do
    step=${rest%%/*} rest=${rest#*/}
    case $step in
      '' | .) continue ;;
      # Reach the parent from the root, so that it is checked again.
      ..) rest=${PWD%/*}/$rest; cd /; continue ;;
    esac

    # Replace a trusted link with the steps of its target.
    if [ -h "./$step" ]; then
      follow_link "$step" || return
      case $link_target in /*) cd / ;; esac
      rest=$link_target/$rest
      continue
    fi

    # Require a directory, which is created if the caller has asked for that.
    [ -e "./$step" ] || { [ "$2" ] && make_dir "./$step"; } || return 70
    [ -d "./$step" ] || return 69

    # Enter it. If that leads elsewhere, it has become a link since the check above.
    cd_real "./$step" "${PWD%/}/$step" && continue
    [ $? = 70 ] && return 70
    cd /
    distrust "${1#/}" 'was replaced while in use'
    return
  done
}

# enter_parent PATH
# Changes to the directory that holds PATH, or its target if it is a link, and sets `entry` to the name in it.
enter_parent() {
  local link_target
  entry=${1##*/}
  enter_dir "${1%/*}" || return
  [ -h "./$entry" ] || return 0

  # Continue with the absolute target of a trusted link.
  follow_link "$entry" || return
  case $link_target in /*) ;; *) link_target=${PWD%/}/$link_target ;; esac
  if [ -d "./$entry" ]; then
    entry=.
    enter_dir "$link_target"
  else
    enter_parent "$link_target"
  fi
}

# open_file NAME [DIR_MODE DIR_UID DIR_GID]
# Sets `file` to a path through which the regular file ./NAME is safe to read, chown and chmod. It uses descriptor 7.
# A caller that has the `stat -c '%f %u %g'` of the working directory passes it, which saves a process.
open_file() {
  [ -f "./$1" ] && [ ! -h "./$1" ] || return 69

  # The name is safe if no other user can replace the file.
  [ $# -gt 1 ] || set -- "$1" $(stat -c '%f %u %g' .)
  local dir_uid="$3"
  file=./$1
  is_private "$2" "$3" "$4" && return

  # Otherwise open the file, and check that the descriptor holds the file of that name.
  file=/proc/self/fd/7
  command exec 7<"./$1" || return 70
  set -- "$1" $(stat -L -c '%h %u' $file)
  local links="$2" uid="$3"
  if [ ! -f $file ] || [ "$(readlink $file)" != "${PWD%/}/$1" ]; then
    distrust "$1" 'was replaced while in use'
    return
  fi

  # A hard link can lead to anybody's file. Accept it only if the unprivileged owner of the directory also owns the file.
  [ "$links" = 1 ] || { [ "$uid" = "$dir_uid" ] && [ "$dir_uid" != 0 ]; } ||
    distrust "$1" 'is a hard link in a directory that other users can write to'
}

# follow_link NAME
# Sets the caller's `link_target` to the target of the symlink ./NAME, if the link is trusted and does not dangle.
follow_link() {
  set -- "$1" $(stat -c '%f %u %g' . "./$1")
  local dir_mode="$2" dir_uid="$3" dir_gid="$4" uid="$6"

  # The link must belong to root or the current user.
  if [ "$uid" != 0 ] && [ "$uid" != "$(id -u)" ]; then
    distrust "$1" "is a symlink that user $uid owns"
    return
  fi

  # No other user can replace it in a sticky directory of root, such as /tmp, or in a private one.
  case $dir_uid.$dir_mode in
    0.4[2367abef]??) ;;
    *) is_private "$dir_mode" "$dir_uid" "$dir_gid" ;;
  esac || { distrust "$1" 'is a symlink in a directory that other users can write to'; return; }

  [ -e "./$1" ] && link_target=$(readlink "./$1") || return 69
}

# is_private MODE UID GID
# Succeeds if no unprivileged user can change the entries of the working directory, given its `stat -c '%f %u %g'`.
is_private() {
  # Without root there is no privilege to protect.
  [ -O / ] || return 0

  # The patterns match UID.GID.MODE, and the mode is hexadecimal.
  case $2.$3.$1 in
    # It belongs to root, and neither the group nor others can write.
    0.*[02468ace][014589cd]) ;;
    # The group root can write. With an ACL, which ls marks with `+`, that bit may stand for other users.
    0.0.*[014589cd]) case $(ls -ld .) in ??????????+*) return 1 ;; esac ;;
    *) return 1 ;;
  esac
}

# cd_real PATH REAL_PATH
# Changes to PATH, and checks that the kernel knows that directory as REAL_PATH.
cd_real() {
  cd -P "$1" 2>/dev/null || return 70
  # bash derives $PWD from the name that it was given, hence the second cd.
  cd -P /proc/self/cwd && [ "$PWD" = "$2" ] || return 67
}

# distrust NAME REASON
# Reports an entry of the working directory on stderr and in `untrusted`, and returns 67.
distrust() {
  untrusted="${PWD%/}/$1 $2"
  printf '%s\n' "$untrusted" >&2
  return 67
}
