# shellcheck shell=sh

# print_parents
# Prints `parents HEX_MODE:UID … /` for the working directory and those above it, without a line break.
print_parents() {
  local above="$PWD"
  set --
  while [ "$above" ]; do
    set -- "$@" "$above"
    above=${above%/*}
  done
  printf 'parents %s/' "$(stat -c %f:%u "$@" | tr '\n' ' ')"
}
