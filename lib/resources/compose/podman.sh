# shellcheck shell=sh
# The steps for podman-compose. They need compose.sh.
#
# shellcheck disable=SC2154 # compose.sh sets the variables.
# shellcheck disable=SC2046 # The names of images and services have no spaces.

# podman_dry_run COMMAND [OPTION…]
# Prints the commands that podman-compose would run. For `up`, it does create networks, volumes and directories.
podman_dry_run() {
  case $version in
    1.0.[0-6]) compose --dry-run "$@" ;;
    *) compose --verbose --dry-run "$@" ;;
  esac 2>&1
}

# last_arguments COMMAND
# Prints the last argument of each such command in a dry run.
last_arguments() {
  sed -En "s/^(INFO:[^ ]*:)?podman $1 (.* )?([^ ]+)\$/\\3/p"
}

# Up to 1.0.3, podman-compose has no `config`, and never recreates a container. Prints the files that it reads then.
list_old_files() {
  local file=
  case $version in 1.0.[0-3]) ;; *) return 0 ;; esac
  if [ "${COMPOSE_FILE-}" ]; then printf '%s\n' "$COMPOSE_FILE" | tr : '\n'; return; fi
  for file in compose.y*ml compose.override.y*ml podman-compose.y*ml docker-compose.y*ml docker-compose.override.y*ml \
    container-compose.y*ml container-compose.override.y*ml; do
    [ ! -f "$file" ] || printf '%s\n' "$file"
  done
}

# Those old versions print the configuration if it has several files, so they get each file twice.
podman_configuration() (
  files=$(list_old_files | tr '\n' :)
  [ "$files" ] || { compose config; exit; }
  export COMPOSE_FILE="$files${files%:}"
  merged=$(compose --dry-run start) || exit
  printf '%s\n' "$merged" | sed -n '/^ {$/,/^}$/p'
)

# provide_images [SERVICE=IMAGE…]
# Builds or pulls each missing image. The arguments are the services that may have a `build` section.
provide_images() {
  local image='' built='' missing=''
  for image in $(podman_dry_run pull --force-local | last_arguments pull); do
    podman image exists -- "$image" || missing="$missing $image"
  done
  [ "$missing" ] || return 0
  for built; do podman image exists -- "${built#*=}" || compose build "${built%%=*}" || return; done
  for image in $missing; do podman image exists -- "$image" || podman pull --quiet -- "$image" || return; done
}

# Fails with the last lines of podman-compose's output if it could not create all containers.
validate_project() {
  local output=
  output=$(compose --dry-run up --detach --force-recreate 2>&1) && return
  printf '%s\n' "$output" | tail -n 1
  return 1
}
