# shellcheck shell=sh
# Asks Compose about a project, and starts it. All Compose programs give their containers the same labels.
#
# The caller sets `$project` to its name, and `$engine` to docker or podman. compose.ts explains the exit codes.
#
# shellcheck disable=SC2154 # The caller sets the variables.
# shellcheck disable=SC2086 # Ids and the names of containers, images and services have no spaces.
# shellcheck disable=SC2046

# select_compose
# Sets `$program` and `$version`. If `docker` is Podman's wrapper and leads to podman-compose, it changes `$engine`.
select_compose() {
  if [ "$engine" = docker ]; then
    for program in 'docker compose' docker-compose; do
      version=$($program version 2>/dev/null) && break
      version=
    done
    case $version in
      *podman-compose*) ;;
      '') docker --version 2>/dev/null | grep -qi podman || return ;;
      *) return 0 ;;
    esac
  fi
  engine=podman program=podman-compose
  version=$(podman-compose version 2>/dev/null) || return
  version=$(printf '%s\n' "$version" | sed -n 's/^podman-composer* version:* *//p' | head -n 1)
}

compose() {
  $program --project-name "$project" "$@" </dev/null
}

# enter_project DIR [FILE…]
# Without files, Compose chooses them.
enter_project() {
  local file=
  cd "$1" || return
  shift
  if [ $# -gt 0 ]; then
    # podman-compose would skip a missing file.
    ls -L "$@" >/dev/null || return
    COMPOSE_FILE=$(IFS=:; printf %s "$*")
    export COMPOSE_FILE COMPOSE_PATH_SEPARATOR=:
    return
  fi
  # In a directory without a project, Docker Compose would use that of a parent directory.
  for file in *compose*.y*ml; do [ ! -f "$file" ] || return 0; done
  [ "${COMPOSE_FILE-}${COMPOSE_ENV_FILES-}" ] || grep -qs COMPOSE_FILE .env || {
    printf 'no compose.yaml in %s\n' "$PWD" >&2
    return 1
  }
}

find_containers() {
  "$engine" ps --all --quiet --filter "label=com.docker.compose.project=$project"
}

find_networks() {
  "$engine" network ls --format '{{.Name}}' --filter "label=com.docker.compose.project=$project"
}

# Prints a line for each container, which ends with the id that its image's name has now.
list_containers() {
  local ids='' line='' details='|'
  ids=$(find_containers) || { echo unreachable; return; }
  [ "$ids" ] || return 0
  [ "$engine" = docker ] || details='{{.Created.Unix}}|{{range .Dependencies}}{{.}},{{end}}'
  "$engine" container inspect --format '{{index .Config.Labels "com.docker.compose.service"}}|{{index .Config.Labels "com.docker.compose.oneoff"}}|{{.Name}}|{{.Id}}|{{.State.Status}}|{{.State.ExitCode}}|'"$details"'|{{.Image}}|{{.Config.Image}}' $ids |
    while IFS= read -r line; do
      printf '%s|%s\n' "$line" "$("$engine" image inspect --format '{{.Id}}' "${line##*|}" 2>/dev/null)"
    done
}

# remove_containers [ID…]
# Podman refuses to remove a container that another one requires, and that one is always the newer.
remove_containers() {
  local id='' status=0
  [ $# -gt 0 ] || return 0
  "$engine" stop "$@" >/dev/null
  for id in $("$engine" container inspect --format '{{.Id}} {{.Created}}' "$@" 2>/dev/null | sort -r -k 2 | cut -d ' ' -f 1); do
    "$engine" rm --force "$id" >/dev/null || status=1
  done
  return $status
}

# print_health SECONDS ID…
# Prints the state of each container. If one may still recover, or has been restarted, it does so again after that time.
print_health() {
  local seconds="$1" states='' format='{{.Id}} {{.RestartCount}} {{json .State}}'
  shift
  states=$("$engine" container inspect --format "$format" "$@" 2>/dev/null)
  printf '%s\n' "$states"
  printf '%s\n' "$states" | grep -Eq '^[^ ]+ [1-9]|"Status":"(unhealthy|restarting)"' || return 0
  sleep "$seconds"
  "$engine" container inspect --format "$format" "$@" 2>/dev/null || :
}

# Prints `NAME PATH` for each single file that a running container mounts, and that has since been replaced by another content.
# shellcheck disable=SC3013 # Every supported shell has -ef.
list_replaced_mounts() {
  local ids='' name='' pid='' source='' target=''
  ids=$("$engine" ps --quiet --filter "label=com.docker.compose.project=$project") && [ "$ids" ] || return 0
  # shellcheck disable=SC2016 # It is a Go template.
  "$engine" container inspect --format '{{$c := .}}{{range .Mounts}}{{println $c.Name "|" $c.State.Pid "|" .Source "|" .Destination}}{{end}}' $ids |
    sed 's/ | /|/g' | while IFS='|' read -r name pid source target; do
    target=/proc/$pid/root$target
    if [ ! -f "$source" ] || [ ! -f "$target" ] || [ "$source" -ef "$target" ]; then continue; fi
    cmp -s "$source" "$target"
    [ $? != 1 ] || printf '%s %s\n' "${name#/}" "$source"
  done
}
