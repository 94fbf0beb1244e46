# shellcheck shell=sh
# Finds the services that the removal of packages would end.

# Prints `UNIT PATH` for the unit file and for the program of each running service. The program may be in another package
# than the unit file, as with Debian's nginx.
print_service_files() {
  local unit='' program=''
  systemctl list-units --type=service --state=running --no-legend --plain | while read -r unit _; do
    printf '%s %s\n' "$unit" "$(systemctl show --property=FragmentPath --value -- "$unit")"
    program=$(readlink "/proc/$(systemctl show --property=MainPID --value -- "$unit")/exe") || continue
    printf '%s %s\n' "$unit" "${program% (deleted)}"
  done
}

# print_running apt|dnf PACKAGE...
# Prints `PACKAGE UNIT` for each running service that has a file of a package. A package may list /usr/lib as /lib.
print_running() {
  local manager="$1" services='' package=''
  shift
  services=$(print_service_files)
  for package; do
    {
      if [ "$manager" = apt ]; then dpkg-query -L "$package"; else rpm -ql "$package"; fi
      printf '%s\n' @@ "$services"
    } | awk -v package="$package" '
      function merged(path) { sub(/^\/usr\//, "/", path); return path }
      $0 == "@@" { listed = 1; next }
      !listed { files[merged($0)]; next }
      NF == 2 && (merged($2) in files) && !seen[$1]++ { print package, $1 }'
  done
}
