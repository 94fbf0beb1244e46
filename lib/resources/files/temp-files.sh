# shellcheck shell=sh
# Temporary files in the working directory, which no other user can replace.
#
# The caller defines the functions of safe-path.sh.
#
# shellcheck disable=SC2046 # The output of stat is split into its fields.

# open_stage NAME
# Creates or reuses the private directory ./NAME, and sets `stage` to a path for it that stays valid wherever the script
# goes. It uses descriptor 6.
open_stage() {
  stage=/proc/self/fd/6
  [ -d "./$1" ] || mkdir -m 0700 "./$1" || return 71
  command exec 6<"./$1/." || return 71

  # Check that the descriptor holds the directory of that name, that it is ours, and that no other user can write to it.
  (cd_real $stage "${PWD%/}/$1" && [ -O . ] && is_private $(stat -c '%f %u %g' .)) ||
    distrust "$1" 'was replaced while in use'
}

# temp_file NAME [DIR_MODE DIR_UID DIR_GID]
# Sets `t` to ./NAME in a private directory, and otherwise to a file in the stage ./NAME. The other arguments are those
# of `open_file`.
# shellcheck disable=SC2034 # The caller reads `t`.
temp_file() {
  t=./$1
  [ $# -gt 1 ] || set -- "$1" $(stat -c '%f %u %g' .)
  is_private "$2" "$3" "$4" && return
  open_stage "$1" && t=$stage/new
}

# remove_temp NAME...
# Removes what `temp_file` has created, along with "$t.old".
remove_temp() {
  local leftover
  for leftover; do
    if [ -d "./$leftover" ] && [ ! -h "./$leftover" ]; then
      # A stage is emptied from inside, so that no link is followed.
      (cd_real "./$leftover" "${PWD%/}/$leftover" && rm -f new new.old)
      rmdir "./$leftover" 2>/dev/null
    elif [ -e "./$leftover" ] || [ -h "./$leftover" ]; then
      rm -f "./$leftover" "./$leftover.old"
    fi
  done
}
