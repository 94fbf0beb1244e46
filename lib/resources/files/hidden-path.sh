# shellcheck shell=sh

# is_hidden PATH
# Succeeds if a path that was not found is below a directory that the user cannot enter.
is_hidden() {
  local above="$1"
  while [ "$above" ] && [ ! -e "$above" ]; do above=${above%/*}; done
  [ -d "$above" ] && [ ! -x "$above" ]
}
