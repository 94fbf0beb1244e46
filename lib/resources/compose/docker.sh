# shellcheck shell=sh
# The steps for Docker Compose. They need compose.sh.
#
# shellcheck disable=SC2154 # compose.sh and the caller set the variables.
# shellcheck disable=SC2086 # `$program` has two words.

# docker_up OPTION…
# Compose refuses to remove orphans from a project that sets COMPOSE_IGNORE_ORPHANS.
docker_up() {
  if compose config --environment 2>/dev/null | grep -Eiq '^COMPOSE_IGNORE_ORPHANS=(1|t|y)'; then "$@"
  else "$@" --remove-orphans; fi
}

# docker_dry_run [GLOBAL_OPTION…]
# Prints what `up` would do to the containers. It contacts no registry.
docker_dry_run() {
  docker_up $program --project-name "$project" "$@" --dry-run --ansi never --progress plain \
    up --no-start --no-build --pull never 2>&1
}

# Prints the configuration with the image of any container in place of each missing image.
replace_missing_images() {
  local image='' missing='' existing=''
  existing=$(docker container inspect --format '{{.Image}}' "$(find_containers | head -n 1)") || return
  for image in $(compose config --images); do
    docker image inspect "$image" >/dev/null 2>&1 || missing="$missing $image "
  done
  [ "$missing" ] || return
  compose --profile '*' config |
    awk -v missing="$missing" -v id="$existing" '/^    image: / && index(missing, " " $2 " ") { $0 = "    image: " id } 1'
}

# docker_plan CONFIGURATION
# Prints the dry run, or nothing if there is none. Compose has had it since 2.19.
docker_plan() {
  local plan='' replaced=''
  # A dry run would start a provider, and download a model.
  ! printf '%s\n' "$1" | grep -Eq '^(models|    provider):' || return 0
  # It fails at a container with a volume whose new image has yet to be pulled.
  plan=$(docker_dry_run </dev/null) ||
    { replaced=$(replace_missing_images) && plan=$(printf '%s\n' "$replaced" | docker_dry_run --file -); } || return 0
  printf 'planned\n%s\n' "$plan"
}

# Compose replaces a container by creating OLDID_NAME, removing the old one, and renaming the new one. After an
# interruption it would keep that temporary name. The new container is removed only while the old one still has the
# name, because otherwise it alone knows the anonymous volumes.
finish_replacements() {
  local name='' names=''
  names=$(docker ps --all --format '{{.Names}}' --filter "label=com.docker.compose.project=$project" \
    --filter label=com.docker.compose.replace) || return
  for name in $(printf '%s\n' "$names" | grep -E '^[0-9a-f]{12}_'); do
    docker rename "$name" "${name#*_}" 2>/dev/null || docker rm "$name" >/dev/null
  done
  return 0
}
